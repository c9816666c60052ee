# yaml-language-server: $schema=../schema.json
# After a full disk, LevelDB appends to a partial record of its log. Its recovery
# drops those synced writes. The control reopens the database after an error.
target: findings/embedded
set: { store: leveldb }
control: { set: { storage: safe } }

type: register
adapt: true
value-size: 1KiB
writes-per-key: 5
rate: 20/s
phases:
  - healthy: 500ms
  - { disk: { node: n1, full: true }, for: 600ms }
  - healthy: 300ms
  - { kill: n1, for: 200ms }
  - healthy: 1s
crash-states: 15s
