# yaml-language-server: $schema=../schema.json
# rqlite 8.43.4 serves stale `linearizable` reads after a leader with slow links
# hands over. No packet is lost and no node is paused.
target: rqlite
set: { read: linearizable }
control: { set: { read: strong } }
type: register
adapt: true
operations: { read: 2, write: 1 }
keys: 1
clients: 3
rate: 30/s
phases:
  - healthy: 2s
  - repeat: 8
    phases:
      - faults:
          - { link: { node: leader, delay: 200ms } }
          - { admin: transfer-leader, from: 1s }
        for: 3s
      - healthy: 1s
  - settle: 10s
check: [linearizable]
