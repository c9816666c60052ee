# yaml-language-server: $schema=schema.json
# Checks that added elements stay in a set, and removed ones stay out, during
# network partitions.
type: set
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
