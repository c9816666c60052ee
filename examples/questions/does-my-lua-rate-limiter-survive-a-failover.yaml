# Does my Lua rate limiter grant at most 100 tokens if Redis Sentinel fails over?
# `own/redis-primary` is redis-cli for the current primary. `--control` has no failover.
target: redis-sentinel
control: { target: redis-replication }
promise: at most 100 tokens are granted
setup: touch "$SHARED/granted"
shell:
  take: |
    granted=$(own/redis-primary eval "return redis.call('INCR', KEYS[1]) <= 100" 1 "$KEY")
    [ "$granted" = 1 ] || exit $REFUSED
    echo "$NODE" >> "$SHARED/granted"
invariants:
  within-limit: awk 'END { if (NR > 100) print NR, "tokens" }' "$SHARED/granted"
phases:
  - healthy: 2s
  - { partition: { isolate: leader }, for: 12s }
  - healthy: 5s
check: [invariants]
