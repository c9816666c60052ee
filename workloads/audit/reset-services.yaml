# yaml-language-server: $schema=../schema.json
# Resets connections while each service sends on them. Finds retries that apply
# a request twice. Few messages confirm a commit, so the episode is long.
# The planner repeats the episode with each supporting service in place of `one`.

type: register
adapt: audit-services
operations: { read: 1, write: 1 }
keys: 20
writes-per-key: auto
clients: 3
rate: up to 15/s
timeout: 1s

phases:
  - healthy: 4s
  - link: { node: one, one-way: true, reset: 20% }
    for: 12s
  - healthy: 2s
  - settle: 30s

check: [linearizable, convergent]
