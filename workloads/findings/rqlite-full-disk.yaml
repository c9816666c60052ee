# yaml-language-server: $schema=../schema.json
# An rqlite follower whose disk is full skips the writes that it cannot apply, and
# never gets them. etcd exits instead, and catches up after its restart.
target: rqlite
set: { read: strong }
control: { target: etcd }
type: register
writes-per-key: 5
clients: 2
rate: 10/s
phases:
  - healthy: 3s
  - { disk: { node: replica, full: true }, for: 2s }
  - healthy: 3s
  - settle: 10s
check: [convergent]
