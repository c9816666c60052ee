# yaml-language-server: $schema=schema.json
# Checks that two clients never hold the same lock during network partitions.
type: lock
adapt: true
phases:
  - healthy: 3s
  - partition: { isolate: one }
    for: 12s
  - healthy: 4s
  - partition: { isolate: leader }
    for: 12s
  - healthy: 4s
  - settle: 15s
