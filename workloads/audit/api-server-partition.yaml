# yaml-language-server: $schema=../schema.json
# Partitions the leader from the Kubernetes API server alone. Finds a leader
# that keeps acknowledging writes after its lease has expired.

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
  - faults:
      - partition: { between: [[leader], [api-server]] }
        until: { event: new-leader, plus: 2s }
    for: 90s
  - healthy: 1s
  - settle: 30s

check: [linearizable, convergent]
