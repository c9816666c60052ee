# yaml-language-server: $schema=../schema.json
# Deleted rows come back if a Cassandra node is unreachable for longer than
# gc_grace_seconds. Compaction purges the tombstones that it has missed, and a
# repair copies its old rows to the other nodes.
target: cassandra
set: { gc-grace: 5 }
control: { set: { gc-grace: 864000 } }

type: register
adapt: true
operations: { read: 2, write: 5, delete: 3 }
keys: 200
clients: 2                            # per node
rate: 0.2/s                           # per client; low, so that few keys are written after the heal
phases:
  - { healthy: 10s, rate: 8/s }
  - partition: { isolate: n3 }
    for: 20s
    rate: 5/s
  - { admin: compact, node: all, for: 5s }
  - { admin: repair, node: n1, for: 1s }
  - settle: 30s
check: [convergent, durable]
diverges: false                       # the recipe would allow it with this grace period
