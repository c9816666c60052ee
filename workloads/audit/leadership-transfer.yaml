# yaml-language-server: $schema=../schema.json
# A leader with slow links hands over. Finds reads that it confirms with
# responses which left its followers before the election.

type: register
adapt: audit
operations: { read: 2, write: 1 }
keys: 1
clients: 3
rate: up to 30/s
timeout: 1s

phases:
  - healthy: 2s
  # First without delay, for stores that cannot operate with a slow leader.
  - admin: transfer-leader
    for: 1s
  - healthy: 1s
  - repeat: 6
    phases:
      - faults:
          - { link: { to: leader, delay: 250ms }, until: { event: others-end, plus: 1s } }
          - { admin: transfer-leader, from: 1s }
        roles: fixed
        for: 90s
      - healthy: 1s
  - settle: 30s

check: [linearizable, convergent]
