# yaml-language-server: $schema=../schema.json
# Inventory: does a network partition cause overselling?
# Holds: --target etcd. Breaks: --target redis
type: stock
adapt: true
promise: stock is never oversold
phases:
  - healthy: 4s
  - partition: { isolate: leader }
    for: 10s
  - healthy: 4s
  - settle: 10s
check: [stock]
