# yaml-language-server: $schema=../schema.json
# rqlite up to 9.3.19 does not sync its snapshots. After a power cut, a node does
# not start or has lost data (rqlite/rqlite#2463, 2026).

# `Sink.Close` syncs the directory but not the file, which the kernel writes
# back after about 30 s. After a power cut before that, a node of 8.43.4 exits
# with "sole snapshot data is not a valid SQLite file".
target: rqlite
set: { read: strong, snapshot-entries: 50, snapshot-interval: 500ms }
control: { set: { snapshot-entries: 8192 } }      # no snapshot in so short a run
type: register
adapt: true
writes-per-key: 5
clients: 2
rate: 10/s
phases:
  - healthy: 4s
  - { power-cut: follower, for: 1s }
  - healthy: 3s
  - settle: 10s
check: [convergent]
