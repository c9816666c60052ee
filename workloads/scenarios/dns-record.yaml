# yaml-language-server: $schema=../schema.json
# DNS record: can a client still resolve the old address after an update?
# Holds: --target dns --set read=primary. Breaks: --target dns
type: register
adapt: true
promise: a name resolves to its current address
phases:
  - healthy: 4s
  - partition: { isolate: leader }
    for: 10s
  - healthy: 4s
  - settle: 10s
check: [linearizable]
