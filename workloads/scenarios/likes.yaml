# yaml-language-server: $schema=../schema.json
# Like counter: does a network partition lose a like or count one twice?
# Holds: --target etcd. Breaks: --target redis
type: counter
adapt: true
promise: every like is counted exactly once
phases:
  - healthy: 4s
  - partition: { isolate: leader }
    for: 10s
  - healthy: 4s
  - settle: 10s
check: [eventual-counter, convergent]
