# yaml-language-server: $schema=schema.json
# Tests a rolling upgrade of a queue such as RabbitMQ, with a partition
# while the versions are mixed. Requires `--target NAME@OLD,NEW`.
type: queue
adapt: true
operations: { enqueue: 20, dequeue: 1 }
writes-per-key: 100000
clients: 3
rate: up to 10/s
timeout: 2s
await-recovery: true                  # one node at a time
phases:
  - healthy: 3s
  - { upgrade: minority, for: 1s }
  - healthy: 3s
  - { partition: { isolate: leader }, for: 12s }
  - healthy: 3s
  - { upgrade: all, for: 1s }         # the remaining nodes
  - healthy: 5s
  - settle: 60s
check: [total-queue]
