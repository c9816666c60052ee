# yaml-language-server: $schema=../schema.json
# Removes a follower from the cluster and adds it back without its data. Finds
# a new member that serves reads before it has caught up.

type: register
adapt: audit
operations: { read: 1, write: 1 }
keys: 20
writes-per-key: auto
clients: 3
rate: up to 15/s
timeout: 1s

phases:
  - healthy: 2s
  - member: { remove: follower }
    for: 3s
  - healthy: 2s
  - settle: 30s

check: [linearizable, convergent]
