target: ../../pagekv/cluster.yaml
set: { mistake: unsynced-rollback }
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
  # The first power cut may tear a page. The second follows the rollback, before the next commit syncs the page file.
  - repeat: 6
    phases:
      - faults:
          - { power-cut: { node: all, keep: 50% }, when: { file: "*.pages", call: fsync }, for: 200ms }
          - { power-cut: all, when: { file: rollback.jnl, call: create, nth: 2 }, for: 200ms }
        for: 1200ms
  - healthy: 1s
