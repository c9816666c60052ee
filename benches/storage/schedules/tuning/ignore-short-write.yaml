target: ../../walkv/cluster.yaml
set: { mistake: ignore-short-write }
control: { set: { mistake: none } }
type: register
# One client without a rate gets each response before it sends the next write. Most writes take a new key.
clients: 1
operations: { write: 1 }
writes-per-key: 1
value-size: 6KiB
check: [linearizable, durable]
phases:
  - healthy: 500ms
  # A later write can hide one loss, so the faults repeat.
  - repeat: 3
    phases:
      - { disk: { node: all, full: true }, for: 300ms }
      - healthy: 700ms
  - healthy: 500ms
