target: ../../pagekv/cluster.yaml
set: { mistake: unsynced-vacuum, vacuum-commits: 20 }
control: { set: { mistake: none } }
type: register
clients: 4
rate: 20/s
check: [linearizable, durable]
phases:
  - healthy: 1s
  - { power-cut: all, when: { file: "*.pages", call: unlink }, after: 200ms, for: 2s }
  - healthy: 1s
