# Does `min-replicas-to-write 1` keep the loss of Redis Sentinel under 500 writes?
#
# `eventual` allows stale reads, and the limit allows some lost writes. The isolated primary accepts writes
# until `min-replicas-max-lag` has passed: 2 s in the recipe, and 10 s by default.
target: redis-sentinel
config: { min-replicas-to-write: 1 }
type: set
operations: { add: 80%, read: 20% }
rate: 5/s                             # per client
phases:
  - healthy: 5s
  - { partition: { isolate: leader }, for: 30s }
  - healthy: 10s
  - settle: 20s
check: [eventual]
expect: [lost<500]
