# yaml-language-server: $schema=../schema.json
# Isolates the leader while all links are slow. Finds a new leader that serves
# reads before it has applied the last acknowledged writes.

type: register
adapt: audit
operations: { read: 3, write: 1 }
keys: 2
clients: 3
rate: up to 15/s
timeout: 1s

phases:
  - healthy: 2s
  - repeat: 5
    phases:
      - faults:
          - { link: { delay: 100ms }, until: others-end }
          - { partition: { isolate: leader }, from: 1s, until: write-elsewhere }
        roles: fixed
        for: 90s
      - healthy: 1s
  - settle: 30s

check: [linearizable, convergent]
