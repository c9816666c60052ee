# yaml-language-server: $schema=../schema.json
# In Patroni 4.0.5, a leader that loses etcd steps down, but the standbys defer
# to its higher `failover_priority`, so none is promoted (patroni/patroni#3297,
# 2025).
target: patroni@4.0.5
control: { target: patroni@4.0.6 }
config:
  ttl: 20                             # the minimum
  loop_wait: 2
  retry_timeout: 4
  n3: { failover_priority: 2 }        # the default is 1

type: register
adapt: true
clients: 1
rate: 5/s

phases:
  - healthy: 2s
  # n3 must lead, but a transfer to the current leader has no effect
  # and cannot be verified. After a stop, n3 is a follower.
  - { stop: n3, for: 6s }
  - healthy: 10s
  - { admin: { operation: transfer-leader, to: n3 }, for: 3s }
  - healthy: 8s
  # Only etcd's ports: the standbys still reach n3's PostgreSQL and REST API.
  - { partition: { isolate: n3, port: [2379, 2380] }, for: 45s }
  - healthy: 10s
  - settle: 15s

check: [convergent]
expect: [outage(writes)<30s]          # a failover takes at most about `ttl`
