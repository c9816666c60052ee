# yaml-language-server: $schema=../schema.json
# Shopping cart: does a network partition lose added items or bring back removed
# ones?
# Holds: --target etcd. Breaks: --target redis
type: set
adapt: true
promise: no item in the cart is lost, resurrected, duplicated or invented
operations: { add: 4, re-add: 1, remove: 1, read: 5 }
phases:
  - healthy: 4s
  - partition: { isolate: leader }
    for: 10s
  - healthy: 4s
  - settle: 10s
check: [set-full, convergent]
