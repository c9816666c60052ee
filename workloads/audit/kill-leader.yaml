# yaml-language-server: $schema=../schema.json
# Kills the leader and restarts it once its successor has acknowledged a write.
# Finds acknowledged writes that only the leader had.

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
  - repeat: 2
    phases:
      - faults:
          - { kill: leader, until: { event: write-elsewhere, plus: 500ms } }
        for: 90s
      - healthy: 1s
  - settle: 30s

check: [linearizable, convergent, durable]
