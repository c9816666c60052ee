# yaml-language-server: $schema=schema.json
# Cuts the power to all nodes at once, which discards unsynced data. Checks that
# no acknowledged write is lost.

type: register
adapt: true
operations: { read: 5, write: 3, cas: 2 }   # relative weights

keys: 10                              # active at a time
writes-per-key: auto                  # keys are replaced around each fault

clients: 5                            # per node
rate: up to 50/s                      # per client
timeout: 1s                           # then the outcome is indeterminate

phases:
  - healthy: 5s
  - power-cut: all                    # add `keep: 50%` to keep half of the unsynced data
    for: 3s
  - healthy: 10s                      # measures recovery
  - settle: 15s                       # final reads until all nodes agree

check: [linearizable, convergent, durable]
