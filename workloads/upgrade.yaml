# yaml-language-server: $schema=schema.json
# Tests a rolling upgrade, with a partition
# while the versions are mixed. Requires `--target NAME@OLD,NEW`.
type: register
adapt: true
operations: { read: 5, write: 3, cas: 2 }
keys: 10
writes-per-key: auto
clients: 3
rate: up to 15/s
timeout: 1s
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
check: [linearizable, convergent, durable]
