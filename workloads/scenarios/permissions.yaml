# yaml-language-server: $schema=../schema.json
# Access control: can a revoked permission still be read as granted?
# Holds: --target etcd. Breaks: --target etcd --set read=serializable
type: register
promise: a revoked permission is denied on every node
phases:
  - healthy: 4s
  - partition: { isolate: primary }
    for: 10s
  - healthy: 4s
  - settle: 10s
check: [linearizable]
