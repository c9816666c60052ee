# yaml-language-server: $schema=../schema.json
# Withdrawals: does a network partition let clients withdraw more than the
# balance?
# Holds: --target etcd. Breaks: --target redis
type: stock
adapt: true
promise: withdrawals never exceed the balance
phases:
  - healthy: 4s
  - partition: { isolate: leader }
    for: 10s
  - healthy: 4s
  - settle: 10s
check: [stock]
