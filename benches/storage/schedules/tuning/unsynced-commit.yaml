target: ../../pagekv/cluster.yaml
set: { mistake: unsynced-commit }
control: { set: { mistake: none } }
type: register
clients: 4
rate: 20/s
# Most writes take a new key, so that no later write hides the loss.
operations: { write: 1 }
writes-per-key: 1
check: [linearizable, durable]
phases:
  - healthy: 1s
  - repeat: 3
    phases:
      - { power-cut: all, when: { file: rollback.jnl, call: write }, after: 200ms, for: 1s }
  - healthy: 1s
