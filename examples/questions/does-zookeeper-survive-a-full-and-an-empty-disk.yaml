# Does ZooKeeper keep its data if the leader's disk fills, and a follower then returns with an empty one?
#
# `wipe` deletes the data directory while the node is down. A small `preallocation` makes the log grow during
# the fault.
target: zookeeper
set: { preallocation: 64 }            # KiB
type: set
phases:
  - healthy: 5s
  - { disk: { node: leader, full: true }, for: 15s }
  - healthy: 10s
  - { kill: { node: follower, wipe: true }, for: 5s }
  - healthy: 10s
  - settle: 20s
check: [durable, convergent]
