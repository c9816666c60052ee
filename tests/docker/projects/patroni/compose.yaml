# Three Patroni nodes, with etcd and HAProxy in containers of their own. PostgreSQL's password is `patroni-secret`.
x-member: &member
  image: local/patroni
  volumes: ["./patroni.yml:/etc/patroni.yml:ro"]
  depends_on: [etcd]
  command:
    - sh
    - -c
    - |
      export PATRONI_NAME=$$HOSTNAME
      export PATRONI_RESTAPI_CONNECT_ADDRESS=$$HOSTNAME:8008 PATRONI_POSTGRESQL_CONNECT_ADDRESS=$$HOSTNAME:5432
      exec patroni /etc/patroni.yml
  environment: { PATRONI_SUPERUSER_PASSWORD: patroni-secret, PATRONI_REPLICATION_PASSWORD: patroni-secret }
  healthcheck: { test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres], interval: 3s, retries: 40 }
services:
  etcd:
    image: local/etcd
    command: etcd --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://etcd:2379
  pg1: { <<: *member, hostname: pg1 }
  pg2: { <<: *member, hostname: pg2 }
  pg3: { <<: *member, hostname: pg3 }
  haproxy:
    image: local/patroni
    command: haproxy -f /etc/haproxy.cfg
    volumes: ["./haproxy.cfg:/etc/haproxy.cfg:ro"]
    ports: ["5000:5000"]
    depends_on: [pg1, pg2, pg3]
