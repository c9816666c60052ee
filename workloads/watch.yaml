# yaml-language-server: $schema=schema.json
# Checks that watchers receive every change once and in order during network
# partitions.
type: watch
adapt: true
phases:
  - healthy: 3s
  - partition: { isolate: one }
    for: 12s
  - healthy: 4s
  - partition: { isolate: leader }
    for: 12s
  - healthy: 4s
  - settle: 20s
