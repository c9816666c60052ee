# yaml-language-server: $schema=../schema.json
# Isolates a follower and then the leader, for longer than the failover
# allowance. Measures the availability for the CAP verdict.

type: register
adapt: audit
operations: { read: 5, write: 3, cas: 2 }
keys: 20
writes-per-key: 50
clients: 4
rate: up to 20/s
timeout: 1s

phases:
  - healthy: 4s
  - partition: { isolate: follower }
    for: 12s
  - healthy: 2s
  - partition: { isolate: leader }
    for: 12s
  - healthy: 2s
  - settle: 30s

check: [linearizable, convergent, available]
