# Does an etcd watch deliver every event when the leader changes?
#
# `leader!=initial` shows that the leader did change.
target: etcd
type: watch
phases:
  - healthy: 3s
  - { kill: leader, for: 10s }
  - healthy: 5s
  - settle: 10s
expect: [leader!=initial]
