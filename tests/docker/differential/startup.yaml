# Health checks, jobs and hooks.
x-healthy: &healthy { condition: service_healthy }

services:
  web:
    extends: { file: base.yaml, service: web }
    depends_on:
      migrate: { condition: service_completed_successfully }
      timed: *healthy
      early: *healthy
      hooked: *healthy
  # An earlier check would pass against the temporary server.
  db:
    image: local/postgres
    environment: { POSTGRES_HOST_AUTH_METHOD: trust, POSTGRES_DB: shop, POSTGRES_INITDB_ARGS: --no-sync }
    configs: [{ source: seed, target: /docker-entrypoint-initdb.d/seed.sql }]
    healthcheck: { test: pg_isready -U postgres, interval: 25s }
  migrate:
    image: local/postgres
    command: psql -h db -U postgres -Atc "SELECT 'fact orders:', count(*) FROM orders" -F " " shop
    depends_on: { db: *healthy }
  timed:
    labels: [splitbrain.job=false]
    image: local/app
    command: &checks
      - sh
      - -c
      - 'sleep 6; echo "fact checked in 6 s: $$(ls /tmp)"; touch /ready; exec sleep 600'
    healthcheck: { test: touch /tmp/yes; test -e /ready, interval: 12s }
  # Failures in the start period do not count.
  early:
    labels: [splitbrain.job=false]
    image: local/app
    command: *checks
    healthcheck: { test: touch /tmp/yes; test -e /ready, interval: 20s, retries: 1, start_period: 60s, start_interval: 1s }
  hooked:
    labels: [splitbrain.job=false]
    image: local/app
    user: "999"
    command: sh -c 'until [ -s /hook ]; do sleep 0.2; done; cat /hook; exec sleep 600'
    post_start:
      - command: [sh, -c, 'echo "fact hook: $$(id -u) $$PWD $$WORD" >/hook']
        user: root
        working_dir: /etc
        environment: { WORD: set }
    healthcheck: { test: test -s /hook, interval: 2s, retries: 30 }
  setup:
    image: local/app
    command: [sh, -c, 'sleep 3; echo "fact setup: finished"']
    healthcheck: { test: "true", interval: 1s }

configs:
  seed: { content: "SELECT pg_sleep(3); CREATE TABLE orders AS SELECT 1;" }
