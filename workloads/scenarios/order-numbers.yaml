# yaml-language-server: $schema=../schema.json
# Order numbers: does a network partition give two orders the same number?
# Holds: --target etcd. Breaks: --target redis
type: ids
adapt: true
promise: no two orders have the same number
phases:
  - healthy: 4s
  - partition: { isolate: leader }
    for: 10s
  - healthy: 4s
  - settle: 10s
check: [unique-ids]
