phases:
  - healthy: 2s
  - { pause: ledger, for: 3s }
  - healthy: 2s
  - { power-cut: ledger, for: 1s }
  - healthy: 3s
