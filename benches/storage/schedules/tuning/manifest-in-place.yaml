target: ../../pagekv/cluster.yaml
set: { mistake: manifest-in-place, vacuum-commits: 20 }
control: { set: { mistake: none } }
type: register
clients: 4
rate: 20/s
check: [linearizable]
phases:
  - healthy: 1s
  - { kill: all, when: { file: "MANIFEST*", call: write }, after: 200ms, for: 2s }
  - healthy: 1s
