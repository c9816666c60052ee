# yaml-language-server: $schema=../schema.json
# Deletes the leader's pod. Finds data outside its persistent volume, and peers
# that keep using its old address.

type: register
adapt: audit
operations: { read: 1, write: 1 }
keys: 20
writes-per-key: auto
clients: 3
rate: up to 15/s
timeout: 1s

phases:
  - healthy: 2s
  - delete-pod: leader
    for: 1s
  - healthy: 2s
  - settle: 30s

check: [linearizable, convergent, durable]
