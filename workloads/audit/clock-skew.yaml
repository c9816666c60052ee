# yaml-language-server: $schema=../schema.json
# Sets the clock of one node back, and then forward. Finds stores in which the
# write with the highest timestamp wins.

type: register
adapt: audit
operations: { read: 3, write: 1 }
keys: 2
clients: 3
rate: up to 15/s
timeout: 1s

phases:
  - healthy: 2s
  - clock: { node: follower, jump: -1s }
    for: 3s
  - healthy: 1s
  - clock: { node: leader, jump: 1s }
    for: 3s
  - healthy: 2s
  - settle: 30s

check: [linearizable, convergent]
