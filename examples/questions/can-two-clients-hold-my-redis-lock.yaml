# Can two clients hold my `SET NX PX` lock if Redis Sentinel fails over?
# A failure means yes. `--control` has no failover.
target: redis-sentinel
control: { target: redis-replication }
type: lock
promise: the lock never has two holders
hold: 300ms
rate: 2/s
shell:
  acquire: |
    response=$(own/redis-primary set "$KEY" "$CLIENT" nx px 8000)
    [ "$response" = OK ] || exit $REFUSED
  release: |
    own/redis-primary eval "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end" 1 "$KEY" "$CLIENT"
phases:
  - healthy: 2s
  - { partition: { isolate: leader }, for: 15s }
  - healthy: 5s
check: [linearizable]
