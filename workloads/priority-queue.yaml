# yaml-language-server: $schema=schema.json
# Checks that jobs are not lost, delivered twice or delivered out of priority
# order during network partitions.
type: priority-queue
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
