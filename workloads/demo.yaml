# yaml-language-server: $schema=schema.json
# A short version of `register`. `splitbrain demo` runs it against the reference
# cluster.

type: register
adapt: true
operations: { read: 5, write: 3, cas: 2 }
keys: 10
writes-per-key: 50

clients: 5
rate: up to 50/s
timeout: 1s

phases:
  - healthy: 2s
  - partition: { isolate: n3 }
    for: 8s
  - healthy: 2s
  - partition: { isolate: leader }
    for: 8s
  - healthy: 2s
  - settle: 4s

check: [linearizable, convergent, available]
