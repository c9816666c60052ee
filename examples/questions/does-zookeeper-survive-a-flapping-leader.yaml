# Does ZooKeeper keep its data if the leader's network flaps, with 10 % packet loss everywhere?
#
# `flaky` flaps the links of the node that leads when the phase begins.
target: zookeeper
type: register
phases:
  - healthy: 3s
  - faults:
      - link: { node: leader, flaky: { up: 2s, down: 2s } }
      - link: { loss: 10% }
    for: 20s
  - healthy: 10s
  - settle: 15s
check: [durable, convergent]
