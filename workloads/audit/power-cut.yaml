# yaml-language-server: $schema=../schema.json
# Cuts the power to all nodes at once. Finds writes that were acknowledged
# before they were synced to disk. Then it starts the servers on the states
# that a power cut at other file system calls could have left.

type: register
adapt: audit
operations: { read: 1, write: 1 }
keys: 20
writes-per-key: auto
clients: 3
rate: up to 15/s
timeout: 1s

phases:
  - healthy: 3s
  - power-cut: all
    for: 1s
  - healthy: 2s
  - settle: 30s

crash-states: 15s
check: [linearizable, convergent, durable]
