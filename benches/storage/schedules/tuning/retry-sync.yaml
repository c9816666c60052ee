target: ../../walkv/cluster.yaml
set: { mistake: retry-sync }
control: { set: { mistake: none } }
type: register
# One client without a rate gets each response before it sends the next write. Most writes take a new key.
clients: 1
operations: { write: 1 }
writes-per-key: 1
check: [linearizable, durable]
phases:
  - healthy: 500ms
  # A later write can hide one loss, so the faults repeat.
  - repeat: 3
    phases:
      # The power cut precedes the next append, which would write the block of the failed sync again.
      - faults:
          - { disk: { node: all, errors: fsync }, for: 400ms }
          - { power-cut: all, from: 200ms, when: { file: "*.wal", call: write }, for: 200ms }
        for: 1500ms
  - healthy: 500ms
