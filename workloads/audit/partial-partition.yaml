# yaml-language-server: $schema=../schema.json
# Separates the leader from some followers while one node still reaches both
# sides. Finds two leaders that each count that node in their majority.

type: register
adapt: audit
operations: { read: 3, write: 1 }
keys: 2
clients: 3
rate: up to 15/s
timeout: 1s

phases:
  - healthy: 2s
  - partition: { bridge: follower }
    for: 12s
  - healthy: 1s
  - settle: 30s

check: [linearizable, convergent]
