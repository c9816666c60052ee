# yaml-language-server: $schema=../schema.json
# SeaweedFS 4.09 checks `If-None-Match` before it stores an object, without a
# lock, so concurrent clients all create it (seaweedfs/seaweedfs#8800, 2026).
# No fault is needed.
target: seaweedfs@4.09
control: { target: seaweedfs@4.18 }

type: names
adapt: true
clients: 10
rate: 15/s
timeout: 5s

phases:
  - healthy: 8s
  - settle: 10s
