# Does an isolated PostgreSQL standby catch up within 5 s, while the primary keeps accepting writes?
#
# Without `leader`, `uptime` would also count the clients of the isolated standby.
target: postgres
type: register
phases:
  - healthy: 3s
  - { partition: { isolate: follower }, for: 15s }
  - settle: 15s
check: [eventual]
expect: [agreed<5s, "uptime(leader,writes)>99%"]
