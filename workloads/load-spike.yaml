# yaml-language-server: $schema=schema.json
# Raises the load twentyfold for 3 s. The store may reject or delay requests
# meanwhile, but has to serve again soon after.
type: register
adapt: true
clients: 5                            # per node
rate: 2/s                             # per client

phases:
  - healthy: 3s
  - { healthy: 3s, rate: 40/s }
  - healthy: 10s
  - settle: 10s
check: [linearizable]
expect: [outage<6s]                   # the spike, and 3 s to recover
