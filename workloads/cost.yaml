# yaml-language-server: $schema=schema.json
# Measures the latency cost of consistency without partitions. The delay between
# nodes changes in steps. The request rate is low enough to avoid queueing, so
# added latency counts round trips. Run it with `splitbrain cost --target
# TARGET`.

type: register
adapt: true
operations: { read: 5, write: 3 }     # relative weights

keys: 1                               # one key exposes stale reads quickly
writes-per-key: 50                    # then the key is replaced by a new one

clients: 4                            # per node
rate: up to 2/s                       # per client
timeout: 2s                           # then the outcome is indeterminate

phases:                               # the longest delay matters most, so it runs twice
  - healthy: 6s
  - link: { delay: 20ms }             # one way: 40 ms round trip
    for: 10s
  - link: { delay: 5ms }
    for: 8s
  - link: { delay: 10ms }
    for: 8s
  - link: { delay: 20ms }
    for: 10s
  - healthy: 5s
  - settle: 10s

check: [linearizable]
