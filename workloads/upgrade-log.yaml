# yaml-language-server: $schema=schema.json
# Tests a rolling upgrade of a log such as Kafka, with a partition
# while the versions are mixed. Requires `--target NAME@OLD,NEW`.
type: log
adapt: true
clients: 3
rate: up to 10/s
timeout: 2s
await-recovery: true                  # one node at a time
phases:
  - healthy: 3s
  - { upgrade: majority, for: 1s }    # one of Kafka's nodes is no broker
  - healthy: 3s
  - { partition: { isolate: leader }, for: 12s }
  - healthy: 3s
  - { upgrade: all, for: 1s }         # the remaining nodes
  - healthy: 5s
  - settle: 60s
check: [log]
