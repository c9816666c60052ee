# yaml-language-server: $schema=schema.json
# Checks that watchers receive every change once and in order during network
# partitions and a restart.
type: watch
phases:
  - healthy: 3s
  - partition: { isolate: one }
    for: 8s
  - healthy: 3s
  - partition: { isolate: primary }
    for: 8s
  - healthy: 3s
  - kill: one
    for: 3s
  - healthy: 3s
  - settle: 20s
