# yaml-language-server: $schema=schema.json
# The same as `register`: it isolates a follower and then the leader.

type: register
adapt: true
operations: { read: 5, write: 3, cas: 2 }   # relative weights

keys: 10                              # active at a time
writes-per-key: 50                    # then the key is replaced by a new one

clients: 5                            # per node
rate: up to 50/s                      # per client
timeout: 1s                           # then the outcome is indeterminate

phases:
  - healthy: 3s
  - partition: { isolate: follower }  # a random follower
    for: 12s
  - healthy: 4s
  - partition: { isolate: leader }    # the current leader
    for: 12s
  - healthy: 4s
  - settle: 15s                       # final reads until all nodes agree

check: [linearizable, convergent, available]
