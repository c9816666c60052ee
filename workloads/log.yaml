# yaml-language-server: $schema=schema.json
# Checks that a log does not lose, duplicate, skip or reorder messages during
# network partitions.
type: log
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
