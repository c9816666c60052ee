# Does ZooKeeper replace a leader that can send but not receive, and keep its data?
#
# ZooKeeper's default reads may be stale, so the workload does not check `linearizable`.
target: zookeeper
type: register
phases:
  - healthy: 3s
  - { partition: { from: followers, to: leader }, for: 25s }
  - healthy: 5s
  - settle: 10s
check: [durable, convergent]
expect: [failover(writes)<20s, leader!=initial]
