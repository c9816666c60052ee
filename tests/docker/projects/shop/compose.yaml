# `web` puts orders into a queue, and `worker` moves them to the database. The worker loses an order when the
# database is unreachable, unless WORKER=fixed. `orders.py` is the test.
x-app: &app
  image: local/app
  init: true
  volumes: ["./shop.py:/shop.py:ro"]
  environment: { DATABASE: "host=db user=postgres password=${POSTGRES_PASSWORD:-shop-secret}" }
  networks: [back]
networks: { front: {}, back: {} }
services:
  db:
    image: local/postgres
    environment: { POSTGRES_PASSWORD: "${POSTGRES_PASSWORD:-shop-secret}" }
    networks: [back]
    healthcheck: { test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres], interval: 2s, retries: 30 }
  redis:
    image: local/redis
    command: redis-server --protected-mode no --appendonly yes --appendfsync ${APPENDFSYNC:-always}
    networks: [back]
  migrate:
    <<: *app
    command: python3 /shop.py migrate
    depends_on: { db: { condition: service_healthy } }
  web:
    <<: *app
    command: python3 /shop.py web
    ports: ["8080:8080"]
    networks: [front, back]
    depends_on: { migrate: { condition: service_completed_successfully }, redis: { condition: service_started } }
  worker:
    <<: *app
    command: python3 /shop.py ${WORKER:-buggy}
    depends_on: { migrate: { condition: service_completed_successfully }, redis: { condition: service_started } }
