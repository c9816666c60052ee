type: register
clients: 0
phases:
  - { kill: primary, for: 3s }
  - healthy: 3s
