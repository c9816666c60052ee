# yaml-language-server: $schema=../schema.json
# Message feed: can a client see a reply without the post it replies to?
# Holds: --target etcd. Breaks: --target reference --set mode=gossip-lww
type: causal
adapt: true
promise: no reply is visible without its post, and no message is invented
phases:
  - healthy: 4s
  # Two sides that are connected only through n2.
  - partition: { bridge: n2 }
    for: 10s
  - healthy: 4s
  - settle: 10s
check: [writes-follow-reads]
