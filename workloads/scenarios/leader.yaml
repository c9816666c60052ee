# yaml-language-server: $schema=../schema.json
# Leader election with locks: does a network partition give a job two leaders,
# or a leader whose fencing token is not higher than its predecessor's?
# Holds: --target etcd. Breaks: --target redis
type: lock
adapt: true
keys: 30                              # one lock per job
promise: no job has two leaders at once or a stale fencing token
phases:
  - healthy: 4s
  - partition: { isolate: leader }
    for: 10s
  - healthy: 4s
  - settle: 10s
check: [linearizable]
