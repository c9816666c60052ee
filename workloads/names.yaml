# yaml-language-server: $schema=schema.json
# Checks that a name is never granted to two clients during network partitions.
type: names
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
