# yaml-language-server: $schema=../schema.json
# An rqlite 8.43.4 follower whose disk is full skips the writes that it cannot
# apply, and never gets them. No version or setting of rqlite is known to pass,
# so `--control` runs the same faults on the reference store.

# If the Raft log has room and SQLite's WAL has none, `fsmApply` returns the
# error and advances the applied index. Nothing reads that error on a follower,
# also in the source of 10.2.7. The maintainer advises removing such a node
# (https://github.com/rqlite/rqlite/issues/634).
target: rqlite
set: { read: strong }
control: { target: reference }
type: register
adapt: true
writes-per-key: 5
clients: 2
rate: 25/s
phases:
  - healthy: 3s
  - repeat: 4                         # the Raft log must still have room, but not SQLite's WAL
    phases:
      - { disk: { node: follower, full: true }, for: 1s }
      - healthy: 1500ms
  - settle: 10s
check: [convergent]
