# yaml-language-server: $schema=../schema.json
# Loses responses to and from each service. Finds missing timeouts, and retries
# that apply a request twice.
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
  - link: { node: one, lost-responses: 20% }
    for: 6s
  - healthy: 2s
  - settle: 30s

check: [linearizable, convergent]
