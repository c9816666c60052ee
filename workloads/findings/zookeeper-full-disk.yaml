# yaml-language-server: $schema=../schema.json
# After a disk was full in the middle of a write, ZooKeeper 3.10.0 appends to a
# log that recovery cannot read, so a restart loses acknowledged writes. It
# passes with `slow: 10ms` in place of `full`, and no `until`.

# `FileTxnLog` keeps its `BufferedOutputStream` after the failed write. The
# stream later writes its whole buffer again, behind the part that had fit. The
# node appends and acknowledges further transactions, but recovery stops reading
# that file at the duplicated bytes and logs "Last transaction was partial".
# Unless a snapshot covers those transactions, the next restart loses them.
#
# This workload fills the disks of all nodes, so the acknowledged writes are
# gone. If a node has begun another log file, it instead logs a digest mismatch,
# rejoins and keeps serving old values.
#
# ZOOKEEPER-4882 (https://github.com/apache/zookeeper/pull/2268) also follows a
# disk error, but loses the transactions that a node never wrote.
target: zookeeper@3.10.0

type: register
adapt: true
value-size: 1KiB
rate: 5/s
phases:
  - healthy: 2s
  # The disks must have room before the election: a new leader exits if it
  # cannot write its snapshot.
  - { disk: { node: all, full: true }, until: { log: "Last transaction was partial" }, for: 3s }
  - healthy: 12s
  - { kill: all, for: 1s }
  - settle: 30s
check: [durable]
