# Does a counter in Redis Sentinel accept increments within 15 s of a crash of the primary?
#
# The old primary stays down for longer than the limit, so only a failover can pass.
target: redis-sentinel
type: counter
operations: { add: 90%, read: 10% }
phases:
  - healthy: 5s
  - { kill: leader, for: 25s }
  - healthy: 10s
  - settle: 10s
check: [eventual]
loses: true                           # the question is only about time
expect: [failover(writes)<15s]
