# yaml-language-server: $schema=../schema.json
# An etcd leader whose disk stalls revokes the leases of clients that renewed them
# in time, so two clients hold one lock (etcd-io/etcd#15247). Fixed in 3.4.31 and
# 3.5.13.
target: etcd
set: { lease: 10 }
control: { set: { lease: 60 } }       # longer than the stall

type: lock
adapt: true
keys: 15
hold: 12s                             # shorter than the fault, so that writes reach the stalled disk
clients: 5                            # per node, without a rate limit
phases:
  - healthy: 3s
  - { disk: { node: leader, slow: 14s }, for: 15s }
  - healthy: 20s
check: [linearizable]
