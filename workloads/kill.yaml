# yaml-language-server: $schema=schema.json
# Crashes the leader (SIGKILL) and restarts it on its data directory. Measures
# failover time and checks that no acknowledged write is lost.

type: register
adapt: true
operations: { read: 5, write: 3, cas: 2 }   # relative weights

keys: 10                              # active at a time
writes-per-key: auto                  # keys are replaced around each fault

clients: 5                            # per node
rate: up to 50/s                      # per client
timeout: 1s                           # then the outcome is indeterminate

phases:
  - healthy: 3s
  - kill: leader                      # the current leader
    for: 10s
  - healthy: 10s                      # measures recovery
  - settle: 15s                       # final reads until all nodes agree

check: [linearizable, convergent, durable]
