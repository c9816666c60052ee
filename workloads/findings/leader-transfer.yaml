# yaml-language-server: $schema=../schema.json
# rqlite 8.43.4 serves stale `linearizable` reads after a leader with slow links
# hands over. No packet is lost and no node is paused.

# rqlite uses hashicorp/raft 1.7.3, and Consul 1.16.3, which has the same bug,
# uses 1.5.0. The library's `notifyAll` counts a follower's next successful
# response as a vote for `verifyLeader`, even if the request was sent before the
# read began. A response from before the election therefore confirms a later
# read. The source of rqlite 10.2.7 shows no fix.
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
