# yaml-language-server: $schema=../schema.json
# After a crash, ZooKeeper 3.10.0 relies on a transaction that it never synced.
# A power cut then leaves a gap in its log, and the node does not start. It
# passes with `at: after`.

# A node that is killed between writing a transaction and syncing it reads that
# transaction back from the page cache. It then continues in a new log file, and
# `FileTxnLog.commit` syncs only the files that this process wrote. A power cut
# before the kernel's writeback, normally within 30 s, removes the committed
# transaction from the middle of the log.
#
# This workload leaves the gap inside an epoch, so the node does not start:
# "Committed proposal cached out of order". With a gap at the end of an epoch,
# the node logs a digest mismatch, rejoins and keeps serving old values. That
# case is rare, and no workload reproduces it.
#
# ZOOKEEPER-4882 (https://github.com/apache/zookeeper/pull/2268) describes a
# similar gap after a disk error.
target: zookeeper@3.10.0

type: register
adapt: true
rate: 4/s
phases:
  - healthy: 2s
  - { kill: follower, when: { file: "log.*", call: fsync, at: before }, after: 100ms, for: 2s }
  - healthy: 18s
  - { power-cut: followers, for: 100ms }
  - settle: 20s
check: [convergent, durable]
