# yaml-language-server: $schema=../schema.json
# rqlite does not sync its snapshots. After a power cut, a node does not start or
# has lost data.
target: rqlite
set: { read: strong, snapshot-entries: 50, snapshot-interval: 500ms }
control: { set: { snapshot-entries: 8192 } }      # no snapshot in so short a run
type: register
writes-per-key: 5
clients: 2
rate: 10/s
phases:
  - healthy: 4s
  - { power-cut: replica, for: 1s }
  - healthy: 3s
  - settle: 10s
check: [convergent]
