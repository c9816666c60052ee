# Does my Lua rate limiter grant at most 100 tokens per window if Redis Sentinel fails over?
# A request takes 20 tokens. `own/redis-primary` is redis-cli for the current primary. `--control` has no failover.
target: redis-sentinel
control: { target: redis-replication }
promise: at most 100 tokens are granted in each window of 2 s
setup: touch "$SHARED/granted"
shell:
  take: |
    window=$((EPOCHSECONDS / 2))
    granted=$(own/redis-primary eval "return redis.call('INCRBY', KEYS[1], 20) <= 100" 1 "$KEY-$window")
    [ "$granted" = 1 ] || exit $REFUSED
    echo "$window" >> "$SHARED/granted"
invariants:
  within-limit: sort "$SHARED/granted" | uniq -c | awk '$1 > 5 { print $1 * 20, "tokens in window", $2 }'
rate: 2/s
phases:
  - healthy: 2s
  - { partition: { isolate: leader }, for: 12s }
  - healthy: 5s
check: [invariants]
