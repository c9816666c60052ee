# Does `min-replicas-to-write 1` keep the loss of Redis Sentinel under 500 writes?
#
# The default checks would fail at the first lost write. `eventual` leaves that to the limit.
target: redis-sentinel
set: { min-replicas: 1 }
type: set
operations: { add: 80%, read: 20% }
phases:
  - healthy: 5s
  - { partition: { isolate: leader }, for: 30s }
  - healthy: 10s
  - settle: 20s
check: [eventual]
expect: [lost<500]
