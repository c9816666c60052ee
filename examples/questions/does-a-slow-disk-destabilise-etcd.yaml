# Does a slow disk on etcd's leader raise the p99 above 1 s, or cause repeated elections?
#
# A pass means no. Without `during-faults`, a latency limit covers the whole run.
target: etcd
type: register
rate: 4/s                             # per client
timeout: 2s
phases:
  - healthy: 5s
  - { disk: { node: leader, slow: 100ms }, for: 20s }
  - healthy: 5s
  - settle: 10s
expect: [p99(during-faults)<1s, elections<=1]
