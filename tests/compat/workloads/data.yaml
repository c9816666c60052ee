type: register
value-size: 1KiB
preload: 100
await-recovery: true
phases:
  - healthy: 2s
  - { kill: primary, for: 3s }
  - healthy: 2s
  - settle: 5s
