# yaml-language-server: $schema=../schema.json
# Ticket sales: does a network partition let a ticket be sold twice?
# Holds: --target etcd. Breaks: --target redis
type: queue
promise: no ticket is sold twice
phases:
  - healthy: 4s
  - partition: { isolate: primary }
    for: 10s
  - healthy: 4s
  - settle: 10s
check: [linearizable]
