target: reference
set: { mode: primary-async }
type: register
operations: { read: 1, write: 1 }
keys: 2
clients: 1
rate: 10/s
phases: [healthy: 1s, { partition: { isolate: n3 }, for: 2s }, healthy: 1s]
check: [linearizable]
