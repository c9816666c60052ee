# The cases of config.rs.
workload: { type: register, operations: { read: 1, write: 1 }, clients: 1, rate: 2/s, await-recovery: false }
# Reported lines that are state, not settings.
volatile: "^(gtid_(binlog|current|slave|executed)|wsrep_start_position|auto_increment_|init_file|data(Dir|Log)Size|replicaof|slaveof|ip\t|runid|flags|link-|last-|info-refresh|role-reported|config-epoch|num-|.-down-time|name\t|primary_(conninfo|slot_name)|in_hot_standby|transaction_read_only|recovery_target)"

# A file in each syntax. For the direct run, its text goes unchanged into `path`, in place of TEXT in `frame`.
files:
  redis-sentinel:
    fields: { redis-sentinel: { group: main } }
    report: |
      redis-cli -h {ip} config get '*' | paste - -
      (redis-cli -e -h {ip} -p 26379 sentinel master ours 2> /dev/null || redis-cli -h {ip} -p 26379 sentinel master main) | paste - -
    config:
      redis:
        path: redis.conf
        text: |
          save 900 1
          save ""
          save 60 5
          MaxMemory 1GB
          hash-max-ziplist-entries 7
          hash-max-listpack-entries 8
          hash-max-ziplist-entries 9
          proc-title-template "{title} # \x41"
          client-output-buffer-limit pubsub 1mb 1mb 6
      sentinel:
        path: sentinel.conf
        text: |
          SENTINEL MONITOR ours 10.77.0.1 6379 3
          sentinel down-after-milliseconds ours 4000
          sentinel failover-timeout "ours" 9000
  postgres:
    config:
      postgres:
        path: postgresql.conf
        text: |
          work_mem 8MB    # no equals sign
          Work_Mem = '9 MB'
          effective_cache_size = 1234567kB
          syslog_ident = 'it''s \101 # 1'
          full_page_writes = of
          log_file_mode = 0640
  mariadb:
    config:
      mariadb:
        path: my.cnf
        text: |
          [client]
          max_allowed_packet = 2M
          [mysqld]  # all versions
          sync_binlog = 1
          key_buffer_size = 8M
          key_buffer = 9M
          concurrent_insert = 2
          net_buffer_length = 10000
          optimizer_switch = 'mrr=on'
          optimizer_switch = "index_merge=off"
          skip-innodb-doublewrite
          [mariadb-10.3]
          sync_binlog = 0
          max_connections = 50
          [mariadb-10.11]
          wait_timeout = 77
  zookeeper:
    config:
      zookeeper:
        path: zoo.cfg
        text: "! old\rinitLimit : 7\nsyncLimit 1\\\n  2\nmaxClientCnxns=\\u00399\n"
  mongodb:
    report: HOME={data}/admin mongosh --quiet --host {ip} --eval 'printjson(db.serverCmdLineOpts().parsed)'
    config:
      mongod:
        path: mongod.conf
        text: |
          operationProfiling: { mode: off, slowOpThresholdMs: &limit 150 }
          storage.syncPeriodSecs: 1.50
          net:
            maxIncomingConnections: *limit   # an alias
  nats:
    fields: &monitored { flags: [-m, "8222"] }
    report: &varz curl -sf http://{ip}:8222/varz | grep -E '"(max_|ping_|write_|sync_|.*_timeout|zone)'
    config:
      nats:
        path: nats.conf
        text: |
          LIMIT = 2MB
          max_payload: $LIMIT   // a variable
          max_connections 1k
          max_pending: 70m
          debug: off
          write_deadline: '7s'; ping_max = 5
          server_tags: [zone-a, "zone b"]
  memcached:
    report: exec 3<>/dev/tcp/{ip}/11211; printf 'stats settings\r\nquit\r\n' >&3; cat <&3
    config:
      memcached:
        text: |
          -m128 -c 500
          -o hashpower=17 -o idle_timeout=90
          --threads=2 -M
  varnish:
    report: '[ {index} = 1 ] && echo origin || tr "\0" "\n" < /proc/$(cat {data}/work/_.pid)/cmdline'
    config:
      varnish: { path: parameters, text: "default_keep = 5\nhttp_max_hdr = 99\n" }
  dns:
    # BIND allows one `options`, so the direct run has the file next to the recipe's.
    report: |
      named-checkconf -p $(ls {data}/ours.conf 2> /dev/null || echo {data}/common.conf) | grep -E 'version|max-|order'
    config:
      bind:
        path: ours.conf
        frame: TEXT
        text: |
          options {
            version "a  # b"; /* max-cache-ttl 1; */ max-ncache-ttl 2h;
            rrset-order {
              order cyclic;  # nested
            };
          };
  unbound:
    report: |
      for name in cache-min-ttl cache-max-ttl identity prefetch msg-cache-size; do
        echo $name "$(/usr/sbin/unbound-checkconf -o $name {data}/unbound.conf)"
      done
    config:
      unbound:
        path: unbound.conf
        text: |
          server: cache-min-ttl: 3 cache-max-ttl: 9
            identity: "a # b"   # quoted
            prefetch: yes
            msg-cache-size: 1m
            msg-cache-size: 2m
  apache-couchdb:
    report: &couchdb |
      curl -sf -u admin:splitbrain http://{ip}:5984/_node/_local/_config | sed 's/,"/\n"/g' | grep -vE 'pbkdf2|uuid|secret'
      tr '\0' ' ' < /proc/$(pgrep -f 'beam.smp.*couchdb@{ip} ')/cmdline | sed 's/ *$//; s/ -/\n-/g' | grep -E '^-(kernel|sasl|os_mon)'
    config:
      vm:
        path: vm.args
        text: |
          -kernel shutdown_timeout 9000 -os_mon start_cpu_sup false  # two on a line
          # -kernel shell_history enabled
          -kernel   net_tickintensity   5
      ini:
        path: couchdb.ini
        text: |
          [couchdb]
          max_dbs_open = 90 ; inline
          [ioq.bypass]
          read=false
          [couchdb]
          max_dbs_open=91
  hbase:
    # HBase reads one such file, so the direct run has it earlier on the report's class path.
    report: |
      java -XX:TieredStopAtLevel=1 -cp '{data}/ours:{data}:{tools}/lib/hbase-2.6.1/*' org.apache.hadoop.hbase.HBaseConfiguration |
        grep -E '<name>(hbase.hstore|shop)'
    config:
      hbase:
        path: ours/hbase-site.xml
        frame: TEXT
        text: |
          <configuration>
            <!-- <property><name>hbase.hstore.compaction.max</name><value>3</value></property> -->
            <property>
              <name> hbase.hstore.blockingStoreFiles </name><value>20</value><final>true</final>
              <description>The first counts.</description>
            </property>
            <property><name>hbase.hstore.blockingStoreFiles</name><value>30</value></property>
            <property><name>shop.label</name><value>a &amp; b</value></property>
          </configuration>

# Every recipe with a `read-back` command is restarted. These have further settings, or another way to report them.
restarts:
  mariadb: { workload: { set: { replication: semi-sync-strict } } }
  postgres: { workload: { set: { replication: any-1 } } }
  galera: { workload: { set: { wsrep-sync-wait: 3 } }, recovery: 20s }
  patroni: { workload: { config: { ttl: 20, loop_wait: 2, retry_timeout: 5, work_mem: 5MB } }, recovery: 10s }
  redis-sentinel: { workload: { set: { min-replicas: 1, save: "off" }, config: { parallel-syncs: 2 } } }
  mongodb: { workload: { config: { electionTimeoutMillis: 4000 } } }
  nats: { fields: *monitored, report: *varz }
  apache-couchdb: { report: *couchdb }
  # The broker logs its options at every start.
  kafka:
    workload: { type: log, operations: { send: 1, poll: 1 }, set: { min-insync-replicas: 2 } }
    recovery: 30s
    report: |
      exec 3<>/dev/tcp/{ip}/9092
      scene=$(dirname "$(readlink /proc/$$/fd/1)")
      test $(grep -c 'KafkaConfig values' "$scene"/results/*/2*/nodes/{node}/log) -ge $(ls "$scene"/?-{node} | wc -l)
      tac "$scene"/results/*/2*/nodes/{node}/log | sed -n '1,/KafkaConfig values/p' | grep -P '^\t\S+ = '
  zookeeper:
    report: exec 3<>/dev/tcp/{ip}/2181; printf conf >&3; grep = <&3
  # The group does not form again, so its former primary stays read-only.
  mysql-group:
    report: |
      "$(dirname "$(realpath "$(command -v mysql_config_editor)")")"/mysql --no-defaults -h {ip} -u splitbrain \
        -psplitbrain -N -e "SHOW GLOBAL VARIABLES WHERE variable_name NOT IN ('read_only', 'super_read_only')"
