# yaml-language-server: $schema=../schema.json
# Drops what the leader sends and delays what it receives. Finds a leader that
# old packets keep in office after its successor was elected.

type: register
adapt: audit
operations: { read: 3, write: 1 }
keys: 2
clients: 3
rate: up to 15/s
timeout: 1s

phases:
  - healthy: 2s
  # The delay must be just below the leader's timeout: for 2 s, 5 s and 10 s.
  - repeat: 4
    phases:
      - faults:
          - { link: { to: leader, delay: 1750ms }, until: others-end }
          - partition: { one-way: { from: [leader], to: [followers] } }
            from: 200ms
            until: { event: write-elsewhere, plus: 1s }
        roles: fixed
        for: 90s
      - healthy: 1s
  - faults:
      - { link: { to: leader, delay: 4s }, until: others-end }
      - partition: { one-way: { from: [leader], to: [followers] } }
        from: 200ms
        until: { event: write-elsewhere, plus: 1s }
    roles: fixed
    for: 90s
  - healthy: 1s
  - faults:
      - { link: { to: leader, delay: 9s }, until: others-end }
      - partition: { one-way: { from: [leader], to: [followers] } }
        from: 200ms
        until: { event: write-elsewhere, plus: 1s }
    roles: fixed
    for: 90s
  - healthy: 1s
  - settle: 30s

check: [linearizable, convergent]
