# yaml-language-server: $schema=workload.schema.json
# The workload: what clients do, which faults are injected, and what is checked.
# Run it with `splitbrain run workload.yaml`. Built-in workloads need no file:
# `splitbrain run kill --target cluster.yaml`.

target: cluster.yaml
type: register                   # see `splitbrain list types`
operations: { read: 1, write: 1 }  # weights; add `cas: 1` if the target has it

# Without these two, the rate follows what the store serves.
# clients: 5                     # per node
# rate: 20/s                     # per client

phases:                          # see `splitbrain list faults`
  - healthy: 3s
  - partition: { isolate: one }  # or leader, follower, n3
    for: 12s
  - healthy: 2s
  # - { kill: one, for: 5s }
  # - { link: { delay: 100ms, loss: 1% }, for: 5s }
  - settle: 30s                  # final reads, until all nodes agree

check: [linearizable, convergent, available]   # see `splitbrain list checkers`

# Fails the run unless it has this CAP verdict and meets these limits:
# expect: [CP, "writes-back<5s"]               # see `splitbrain list metrics`
