# yaml-language-server: $schema=../schema.json
# Ticket sales: does a network partition let a ticket be sold twice?
# Holds: --target etcd. Breaks: --target redis
type: queue
adapt: true
promise: no ticket is sold twice
# Tickets from before the partition must still be on sale during it.
operations: { enqueue: 3, dequeue: 2 }
keys: 20
phases:
  - healthy: 4s
  - partition: { isolate: leader }
    for: 10s
  - healthy: 4s
  - settle: 10s
check: [at-most-once]
