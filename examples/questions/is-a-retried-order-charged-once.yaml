# Is an order charged once if its response is lost and the client retries?
# The target sends `Idempotency-Key: {request}`. With `--control`, the server honours it.
target: own/orders.yaml
set: { bug: ignore-key }
control: { set: { bug: none } }
type: set
promise: no order is charged twice
retries: 3
rate: 5/s
phases:
  - healthy: 2s
  - { link: { to: clients, lost-responses: 30% }, for: 4s }
  - healthy: 2s
  - settle: 5s
check: [set-full]
