# Does a job queue in Redis survive a power cut of all nodes with `appendfsync always`?
#
# `durable` requires every acknowledged job to be delivered.
target: redis-sentinel
set: { appendonly: "yes", appendfsync: always }
type: queue
phases:
  - healthy: 10s
  - { power-cut: all, for: 5s }
  - healthy: 10s
  - settle: 20s
check: [durable]
