# The ledger records a charge, but the shop gets a 503.
type: set
clients: 2
rate: 5/s
check: [set-full]
phases:
  - healthy: 3s
  - { link: { from: ledger, to: shop, http-errors: 30% }, for: 6s }
  - healthy: 3s
  - settle: 10s
