# yaml-language-server: $schema=../schema.json
# Isolates the leader and sets its clock back by a minute. Finds leases and
# timeouts that depend on the wall clock.

type: register
adapt: audit
operations: { read: 3, write: 1 }
keys: 2
clients: 3
rate: up to 15/s
timeout: 1s

phases:
  - healthy: 2s
  - faults:
      - { partition: { isolate: leader }, until: { event: write-elsewhere, plus: 2s } }
      - { clock: { node: leader, jump: -60s }, until: others-end }
    roles: fixed
    for: 90s
  - healthy: 1s
  - settle: 30s

check: [linearizable, convergent]
