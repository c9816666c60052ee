# Is etcd still CP when it loses one of three data centres?
#
# The distances are round-trip times, 40 ms each way. The delays of `network` do not count as a fault, so the
# partition still gets a CAP verdict.
target: etcd
type: register
nodes: 5
network:
  regions: { east: [n1, n2], west: [n3, n4], north: [n5] }
  distances: { east: { west: 80ms, north: 80ms }, west: { north: 80ms } }
phases:
  - healthy: 5s
  - { partition: { isolate: east }, for: 20s }
  - healthy: 5s
  - { partition: { isolate: leader }, for: 20s }   # CP needs this, because the leader may be elsewhere
  - healthy: 5s
  - settle: 10s
expect: [CP]
