target: ../../walkv/cluster.yaml
set: { mistake: prune-before-snapshot, snapshot-records: 20 }
control: { set: { mistake: none } }
type: register
clients: 4
rate: 20/s
check: [linearizable]
phases:
  - healthy: 1s
  - { kill: all, when: { file: state.snap, call: rename }, after: 200ms, for: 2s }
  - healthy: 1s
