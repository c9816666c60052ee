# Found by `splitbrain hunt`. It failed once and was not run again. A replay that passes does not confirm a fix.
# Stale read: r -> 6 at n3 began 1.794 s after w(22) at n1 was acknowledged. By then 6 had been overwritten, because w(6) at n2 completed before w(22) began.

target: reference
set: { mode: primary-async }

type: register
operations: { read: 1, write: 1 }
keys: 2

clients: 1
rate: 10/s
timeout: 1s

phases:
  - healthy: 1s
  - { partition: { isolate: n3 }, for: 2s }
  - healthy: 1s
  - settle: 10s

check: [linearizable]
