# yaml-language-server: $schema=schema.json
# `register` without compare-and-set, isolating only the leader. For databases
# that answer some compare-and-set requests without a commit, and so appear
# available when commits are blocked.

type: register
adapt: true
operations: { read: 5, write: 5 }     # relative weights

keys: 10                              # active at a time
writes-per-key: 50                    # then the key is replaced by a new one

clients: 5                            # per node
rate: up to 50/s                      # per client
timeout: 1s                           # then the outcome is indeterminate

phases:
  - healthy: 3s
  - partition: { isolate: leader }    # the current leader
    for: 12s
  - healthy: 4s
  - settle: 15s                       # final reads until all nodes agree

check: [linearizable, convergent, available]
