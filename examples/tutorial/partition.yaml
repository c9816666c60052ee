# Read and write at every node while n3 is partitioned from the others.
type: register
operations: { read: 1, write: 1 }
clients: 4                     # per node
rate: 40/s                     # per client
phases:
  - healthy: 2s
  - partition: { isolate: n3 }
    for: 8s
  - healthy: 2s
  - settle: 5s
check: [linearizable, available]
