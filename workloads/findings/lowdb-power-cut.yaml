# yaml-language-server: $schema=../schema.json
# lowdb renames its file without any sync, so a power cut loses writes or leaves
# it empty. The control syncs the file first, and then the directory.
target: findings/embedded
set: { store: lowdb }
control: { set: { storage: safe } }

type: register
adapt: true
value-size: 1KiB
writes-per-key: 5
rate: 20/s
phases:
  - healthy: 2s
crash-states: 15s
