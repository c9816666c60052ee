# yaml-language-server: $schema=schema.json
# Checks that transfers neither lose nor create money, and never overdraw an
# account, during network partitions.
type: bank
adapt: true
phases:
  - healthy: 3s
  - partition: { isolate: one }
    for: 12s
  - healthy: 4s
  - partition: { isolate: leader }
    for: 12s
  - healthy: 4s
  - settle: 15s
