scope: test
restapi: { listen: "0.0.0.0:8008" }
etcd3: { host: "etcd:2379" }
bootstrap:
  # The shortest lease that Patroni accepts.
  dcs:
    ttl: 20
    loop_wait: 2
    retry_timeout: 5
    postgresql: { use_pg_rewind: true, parameters: { shared_buffers: 16MB, wal_retrieve_retry_interval: 500ms } }
  initdb: [no-locale, { encoding: UTF8 }]
postgresql:
  listen: 0.0.0.0:5432
  data_dir: /var/lib/postgresql/data
  pgpass: /tmp/pgpass
  basebackup: { checkpoint: fast }
  authentication: { superuser: { username: postgres }, replication: { username: replicator } }
  pg_hba: ["local all all trust", "host all,replication all all md5"]
