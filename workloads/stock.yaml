# yaml-language-server: $schema=schema.json
# Checks that clients never take more than is in stock during network
# partitions.
type: stock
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
