target: reference
set: { mode: single }
type: register
operations: { read: 1, write: 1 }
keys: 2
clients: 2
rate: 10/s
phases: [healthy: 2s, { pause: n1, for: 500ms }, healthy: 1s, settle: 5s]
check: [linearizable, durable]
