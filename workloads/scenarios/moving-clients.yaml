# yaml-language-server: $schema=../schema.json
# Read-your-writes behind a load balancer: every request goes to a random node.
# With `--routing sticky` it also holds without sessions.
# Holds: --target reference --set mode=session. Breaks: --target reference --set mode=gossip-lww
type: register
adapt: true
promise: clients read their own writes at any node
routing: per-request
operations: { read: 3, write: 1 }
keys: 2                               # few keys, so that each client revisits them soon
writes-per-key: 200

phases:
  - healthy: 2s
  - link: { delay: 50ms }             # replication lags
    for: 5s
  - healthy: 2s
  - settle: 10s
check: [read-your-writes, monotonic-reads]
