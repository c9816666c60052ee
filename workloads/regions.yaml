# yaml-language-server: $schema=schema.json
# Measures client latency with the nodes in three geographic regions.
# `splitbrain cost --target TARGET --regions frankfurt,virginia,tokyo` runs it
# with the regions you name.

type: register
adapt: true
operations: { read: 2, write: 1 }

keys: 10                              # active at a time
writes-per-key: 50                    # then the key is replaced by a new one

clients: 5                            # per node
rate: up to 2/s                       # per client
timeout: 5s                           # then the outcome is indeterminate

phases:
  - healthy: 3s
  - link: { regions: [frankfurt, virginia, tokyo] }   # n1, n2, n3
    for: 50s
  - healthy: 3s
  - settle: 10s

check: [linearizable]
