# Redis with two replicas, and three sentinels in containers of their own that call the group `cache`.
x-redis: &redis
  image: local/redis
  healthcheck: { test: [CMD-SHELL, "redis-cli info replication | grep -E 'connected_slaves:2|link_status:up'"], interval: 2s, retries: 30 }
services:
  redis:
    <<: *redis
    command: redis-server --protected-mode no --repl-diskless-sync-delay 0
  standby:
    <<: *redis
    command: redis-server --protected-mode no --repl-diskless-sync-delay 0 --replicaof redis 6379
    deploy: { replicas: 2 }
    depends_on: [redis]
  sentinel:
    image: local/redis
    deploy: { replicas: 3 }
    depends_on: { redis: { condition: service_healthy } }
    healthcheck: { test: [CMD-SHELL, "redis-cli -p 26379 info sentinel | grep slaves=2,sentinels=3"], interval: 2s, retries: 30 }
    command:
      - sh
      - -c
      - |
        cat >sentinel.conf <<END
        protected-mode no
        sentinel resolve-hostnames yes
        sentinel monitor cache redis 6379 2
        sentinel down-after-milliseconds cache 2000
        sentinel failover-timeout cache 2000
        END
        exec redis-sentinel sentinel.conf
