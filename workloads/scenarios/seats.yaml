# yaml-language-server: $schema=../schema.json
# Seat reservations: does a network partition cause a double booking?
# Holds: --target etcd. Breaks: --target redis
type: names
adapt: true
promise: no seat is booked twice
phases:
  - healthy: 4s
  - partition: { isolate: leader }
    for: 10s
  - healthy: 4s
  - settle: 10s
check: [unique-ids]
