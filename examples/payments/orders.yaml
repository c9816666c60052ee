type: set
clients: 2
rate: 5/s
check: [set-full]
phases:
  - healthy: 3s
  - { pause: ledger, for: 3s }
  - healthy: 3s
  - settle: 10s
