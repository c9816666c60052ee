# yaml-language-server: $schema=../schema.json
# ZooKeeper 3.8.0 does not start if it crashed between the creation of a
# transaction log and the write of its header (ZOOKEEPER-2332, fixed in 3.9.3).

# The node exits with "Unable to load database on disk". The workload also
# passes if the crash comes before the `create`, with `at: before`.
target: zookeeper@3.8.0
control: { target: zookeeper@3.9.3 }
set: { snap-count: 100 }              # each snapshot starts a new log

type: register
adapt: true
rate: 40/s
phases:
  - healthy: 1s
  - { kill: follower, when: { file: "log.*", call: create, at: after }, after: 200ms, for: 4s }
  - healthy: 4s
  - settle: 15s
check: [durable]
