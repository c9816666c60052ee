# Do users read their own writes if Redis replicas lag by 500 ms?
#
# A failure means no. `--control` reads at the primary.
target: redis-sentinel
set: { read: replica }
control: { set: { read: primary } }
type: register
operations: { read: 70%, write: 30% }
phases:
  - healthy: 3s
  - { link: { from: leader, to: followers, delay: 500ms, spare-clients: true }, for: 15s }
  - settle: 5s
check: [read-your-writes]
