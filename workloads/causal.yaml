# yaml-language-server: $schema=schema.json
# Checks causal consistency during network partitions: a client that sees a
# reply also sees the message it replies to.
type: causal
adapt: true
phases:
  - healthy: 3s
  - partition: { isolate: one }
    for: 12s
  - healthy: 4s
  - partition: { isolate: leader }
    for: 12s
  - healthy: 4s
  - settle: 15s
