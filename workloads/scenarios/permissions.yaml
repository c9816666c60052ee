# yaml-language-server: $schema=../schema.json
# Access control: can a revoked permission still be read as granted?
# Holds: --target etcd. Breaks: --target etcd --set read=serializable
type: register
adapt: true
promise: every access check sees the current permissions
phases:
  - healthy: 4s
  - partition: { isolate: leader }
    for: 10s
  - healthy: 4s
  - settle: 10s
check: [linearizable]
