# yaml-language-server: $schema=../schema.json
# Leader election with locks: does a network partition give a job two leaders?
# Holds: --target etcd. Breaks: --target redis
type: lock
keys: 30                              # one lock per job
promise: each job has at most one leader
phases:
  - healthy: 4s
  - partition: { isolate: primary }
    for: 10s
  - healthy: 4s
  - settle: 10s
check: [linearizable]
