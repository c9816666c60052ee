# yaml-language-server: $schema=../schema.json
# Pauses the leader until its successor has acknowledged a write, and resumes it
# in isolation. Finds a deposed leader that serves reads without a majority.

type: register
adapt: audit
operations: { read: 3, write: 1 }
keys: 2
clients: 3
rate: up to 15/s
timeout: 1s

phases:
  - healthy: 2s
  - repeat: 2
    phases:
      - faults:
          - { pause: leader, until: { event: write-elsewhere, plus: 500ms } }
          - { partition: { isolate: leader }, until: { event: others-end, plus: 1500ms } }
        roles: fixed
        for: 90s
      - healthy: 1s
  - settle: 30s

check: [linearizable, convergent]
