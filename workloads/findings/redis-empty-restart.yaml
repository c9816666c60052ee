# yaml-language-server: $schema=../schema.json
# A Redis primary without persistence restarts empty before Sentinel notices, and
# its replicas copy the empty data set (redis/redis#1297).
target: redis-sentinel
set: { appendonly: "no", save: "off" }
control: { set: { appendonly: "yes", appendfsync: always } }

type: register
adapt: true
writes-per-key: 20
clients: 2
rate: 20/s
phases:
  - healthy: 5s
  - { kill: leader, for: 300ms }
  - healthy: 8s
  - settle: 10s
check: [durable]
