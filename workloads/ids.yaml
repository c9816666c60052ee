# yaml-language-server: $schema=schema.json
# Checks that generated IDs stay unique during network partitions.
type: ids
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
