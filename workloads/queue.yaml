# yaml-language-server: $schema=schema.json
# Checks that items are not lost, delivered twice or reordered during network
# partitions.
type: queue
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
