# yaml-language-server: $schema=../schema.json
# A read makes an isolated leader of jgroups-raft commit its whole log, so it
# acknowledges writes that no other node has.

# If a batch of requests has only read-only operations, `RAFT.process` commits
# the leader's whole log, whether or not it is replicated. For those operations,
# see https://github.com/jgroups-extras/jgroups-raft/pull/372.
#
# The safe variant sends the reads through the Raft log. Both variants shorten
# `resend_interval`, without which the safe one stalls under load after the
# failover.
target: findings/jgroups-raft
set: { reads: read-only }
control: { set: { reads: log } }

type: register
adapt: true
operations: { read: 1, write: 1 }
clients: 6
rate: 15/s
phases:
  - healthy: 2s
  - { partition: { isolate: leader }, for: 8s }
  - healthy: 8s
  - settle: 10s
check: [linearizable, durable]
