target: ../../pagekv/cluster.yaml
set: { mistake: skip-journal-for-one-page }
control: { set: { mistake: none } }
type: register
clients: 4
rate: 20/s
# New keys spread the writes over the pages, so that each power cut tears other sectors.
operations: { write: 1 }
writes-per-key: 1
value-size: 1KiB
check: [linearizable]
phases:
  - healthy: 1s
  - repeat: 7
    phases:
      - { power-cut: { node: all, keep: 50% }, when: { file: "*.pages", call: fsync }, after: 200ms, for: 1s }
  - healthy: 1s
