# Can an isolated etcd follower serve stale reads?
#
# A failure means yes, and shows such a read. `--control` uses linearizable reads.
target: etcd
set: { read: serializable }
control: { set: { read: linearizable } }
type: register
operations: { read: 80%, write: 20% }
phases:
  - healthy: 3s
  - { partition: { isolate: follower }, for: 15s }
  - settle: 10s
check: [linearizable]
