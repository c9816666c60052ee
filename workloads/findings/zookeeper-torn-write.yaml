# yaml-language-server: $schema=../schema.json
# ZooKeeper 3.10.0 does not start after a power cut has torn a transaction that
# it never acknowledged. It passes without `keep`.

# A power cut can store the start and the end of an unsynced transaction, but
# not all of the data between them. ZooKeeper takes that record for corruption
# and exits with "CRC check failed". Stopping at a CRC error is intended. An
# operator must resynchronise the node or repair the log
# (https://github.com/apache/zookeeper/pull/487).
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
