# yaml-language-server: $schema=schema.json
# Checks that a counter applies every increment exactly once during network
# partitions.
type: counter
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
