target: ../../walkv/cluster.yaml
set: { mistake: sync-before-flush, snapshot-records: 20 }
control: { set: { mistake: none } }
type: register
clients: 4
rate: 20/s
check: [linearizable]
phases:
  - healthy: 1s
  - { power-cut: all, for: 200ms }
  - healthy: 1s
