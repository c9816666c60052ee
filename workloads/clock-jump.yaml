# yaml-language-server: $schema=schema.json
# Clock skew: sets the leader's clock back by 30 s, then does so again while
# isolating the leader. Finds stale reads caused by leases that trust the wall
# clock.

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
  - clock: { node: leader, jump: -30s }
    for: 8s
  - healthy: 4s
  - faults:
      - clock: { node: leader, jump: -30s }
      - partition: { isolate: leader }
    for: 10s
  - healthy: 5s                       # measures recovery
  - settle: 15s                       # final reads until all nodes agree

check: [linearizable, convergent]
