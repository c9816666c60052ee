# yaml-language-server: $schema=schema.json
# Pauses the leader (SIGSTOP) for longer than an election timeout, then resumes
# it. Finds deposed leaders that keep serving requests.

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
  - pause: leader                     # the current leader
    for: 10s
  - healthy: 10s                      # measures recovery
  - settle: 15s                       # final reads until all nodes agree

check: [linearizable, convergent]
