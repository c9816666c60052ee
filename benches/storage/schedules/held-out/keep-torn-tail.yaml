target: ../../walkv/cluster.yaml
set: { mistake: keep-torn-tail }
control: { set: { mistake: none } }
type: register
clients: 4
rate: 20/s
value-size: 16KiB
check: [linearizable]
phases:
  - healthy: 1s
  # One power cut tears a record, and the restart after the next reads the records that follow it.
  - repeat: 4
    phases:
      - { power-cut: { node: all, keep: 50% }, when: { file: "*.wal", call: fsync, nth: 3 }, after: 200ms, for: 2s }
  - healthy: 1s
