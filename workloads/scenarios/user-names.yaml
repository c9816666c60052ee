# yaml-language-server: $schema=../schema.json
# User registration: does a network partition give two users the same name?
# Holds: --target etcd. Breaks: --target redis
type: names
adapt: true
promise: user names are unique
phases:
  - healthy: 4s
  - partition: { isolate: leader }
    for: 10s
  - healthy: 4s
  - settle: 10s
check: [unique-ids]
