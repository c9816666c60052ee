# yaml-language-server: $schema=../schema.json
# Replica lag: does a client that writes to the leader and reads from a replica
# see its own write?
# Holds: --target postgres --set read=own --set replication=remote-apply. Breaks: --target postgres --set read=own
type: register
adapt: true
promise: clients read their own writes
operations: { read: 1, write: 1 }
keys: 2                               # few keys, so that each client revisits them soon
clients: 2
rate: up to 20/s

phases:
  - healthy: 2s
  - link: { node: leader, one-way: true, delay: 100ms, spare-clients: true }
    for: 6s
  - healthy: 1s
  - settle: 10s
check: [read-your-writes]
