# yaml-language-server: $schema=schema.json
# Checks that a broker delivers every acknowledged message exactly once after
# its leader is isolated.
type: queue
adapt: true
promise: no message is lost, duplicated or invented
operations: { enqueue: 20, dequeue: 1 }      # the queue is drained at the end
writes-per-key: 100000
clients: 3
rate: up to 10/s
timeout: 2s
phases:
  - healthy: 4s
  - partition: { isolate: leader }
    for: 20s
  - healthy: 15s
  - settle: 60s
check: [total-queue]
