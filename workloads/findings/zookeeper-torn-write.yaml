# yaml-language-server: $schema=../schema.json
# ZooKeeper 3.10.0 does not start after a power cut has torn a transaction that
# it never acknowledged. It passes without `keep`.
target: zookeeper@3.10.0

type: register
adapt: true
value-size: 8KiB
rate: 5/s
phases:
  - healthy: 2s
  - repeat: 6
    phases:
      - { power-cut: follower, keep: 80%, when: { file: "log.*", call: fsync, at: before }, after: 100ms, for: 2s }
      - healthy: 6s
  - settle: 20s
check: [durable]
