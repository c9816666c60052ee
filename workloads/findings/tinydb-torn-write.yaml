# yaml-language-server: $schema=../schema.json
# TinyDB overwrites its file in place, so a power cut damages values that were
# synced. The control writes and syncs a new file, and renames it.
target: findings/embedded
set: { store: tinydb }
control: { set: { storage: safe } }

type: register
adapt: true
value-size: 1KiB
writes-per-key: 5
rate: 20/s
phases:
  - healthy: 2s
crash-states: 15s
