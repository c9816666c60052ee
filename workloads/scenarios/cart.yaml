# yaml-language-server: $schema=../schema.json
# Shopping cart: does a network partition lose added items or bring back removed
# ones?
# Holds: --target etcd. Breaks: --target redis
type: set
promise: added items stay in the cart and removed items stay out
phases:
  - healthy: 4s
  - partition: { isolate: primary }
    for: 10s
  - healthy: 4s
  - settle: 10s
check: [set-full, convergent]
