# yaml-language-server: $schema=../schema.json
# Drops what the leader sends, and then what it receives. Finds a leader that
# takes traffic in one direction as proof that it still leads.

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
      - partition: { one-way: { from: [leader], to: [followers] } }
        until: { event: write-elsewhere, plus: 2s }
    for: 90s
  - healthy: 1s
  - faults:
      - partition: { one-way: { from: [followers], to: [leader] } }
        until: { event: write-elsewhere, plus: 2s }
    for: 90s
  - healthy: 1s
  - settle: 30s

check: [linearizable, convergent]
