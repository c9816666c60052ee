# yaml-language-server: $schema=../schema.json
# NATS syncs its Raft snapshot, but not the messages that the snapshot covers.
# After a power cut every replica waits for a leader to send them, so the stream
# never elects one.

# A replica cannot become the leader until it has those messages
# (https://github.com/nats-io/nats-server/pull/7040).
# https://github.com/nats-io/nats-server/issues/6964 may be the same bug.
#
# On an overloaded host, the result of this workload is unknown.
target: nats@2.15.4
set: { sync-interval: 2m }            # the default
control: { set: { sync-interval: always } }
type: register
adapt: true
operations: { read: 1, write: 4 }
rate: 10/s
check: [durable]
phases:
  - healthy: 4s
  - { restart: all, for: 1s }         # takes a snapshot
  - healthy: 8s
  - { power-cut: all, for: 1s }
  - healthy: 10s
  - settle: 5s
