# yaml-language-server: $schema=../schema.json
# SQLite with `synchronous = FULL` does not sync the removal of its rollback
# journal, so a power cut can undo a commit. The control uses `EXTRA`.
target: findings/embedded
set: { store: sqlite }
control: { set: { storage: safe } }

type: register
adapt: true
value-size: 1KiB
writes-per-key: 5
rate: 20/s
phases:
  - healthy: 2s
crash-states: 15s
