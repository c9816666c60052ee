# yaml-language-server: $schema=schema.json
# Isolates the leader three times, to find race conditions that only some
# failovers trigger.

type: register
adapt: true
operations: { read: 5, write: 3, cas: 2 }   # relative weights

keys: 10                              # active at a time
writes-per-key: 50                    # then the key is replaced by a new one

clients: 5                            # per node
rate: up to 10/s                      # per client
timeout: 1s                           # then the outcome is indeterminate

phases:
  - healthy: 3s
  - partition: { isolate: leader }    # the current leader
    for: 30s
  - healthy: 15s
  - partition: { isolate: leader }
    for: 30s
  - healthy: 15s
  - partition: { isolate: leader }
    for: 30s
  - healthy: 15s
  - settle: 15s                       # final reads until all nodes agree

check: [linearizable, convergent, available]
