# yaml-language-server: $schema=../schema.json
# Concurrent bank transfers: is money lost or created, or an account overdrawn?
# Holds: --target postgres --set isolation=serializable. Breaks: --target postgres
type: bank
adapt: true
promise: no money is lost or created, and no account is overdrawn
phases:
  - healthy: 10s
  - partition: { isolate: leader }
    for: 10s
  - healthy: 4s
  - settle: 10s
check: [bank]
