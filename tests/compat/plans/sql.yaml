request:
  workload: sql
  target: postgres
  set: []
  seed: 1
  time: null
seed: 1
workload:
  name: sql
  data_type: sql
  promise: every shift has a doctor on call
  operations:
    invariant: 1
    transaction: 4
  keys: 10
  writes_per_key: null
  clients: 5
  rate: 20.0
  timeout: 1s
  phases:
  - healthy:
      length: 4s
  - faults:
      partitions:
      - isolate-primary
      length: 3s
      most: 3s
  - healthy:
      length: 2s
  - settle:
      limit: 15s
  checks:
  - invariants
target:
  name: postgres
  driver: postgres
  driver_config:
    $splitbrain:
      about: PostgreSQL primary streaming to two standbys; no failover
      config:
        deviations:
        - label: wal_keep_size
          value: 128MB
          vendor: "0"
        - label: max_connections
          value: "1000"
          vendor: "100"
        - label: deadlock_timeout
          value: 50ms
          vendor: 1s
        - label: shared_buffers
          value: 32MB
          vendor: 128MB
        - label: wal_sender_timeout
          value: 3s
          vendor: 60s
        - label: wal_receiver_timeout
          value: 3s
          vendor: 60s
        - label: wal_retrieve_retry_interval
          value: 500ms
          vendor: 5s
        record:
          clients:
          - read
          - isolation
          services:
          - name: postgres
            options:
            - synchronous_standby_names
            - synchronous_commit
            - fsync
            read_back:
              n1:
                command: >-
                  psql --host 10.77.0.1 --username postgres --no-align --tuples-only
                  --field-separator = --command "SELECT name, unnest(ARRAY[setting, current_setting(name)])
                  FROM pg_settings WHERE source <> 'client' AND name !~
                  '^wal_(level|buffers|compression)$|^password_encryption$'"
              n2:
                command: >-
                  psql --host 10.77.0.2 --username postgres --no-align --tuples-only
                  --field-separator = --command "SELECT name, unnest(ARRAY[setting, current_setting(name)])
                  FROM pg_settings WHERE source <> 'client' AND name !~
                  '^wal_(level|buffers|compression)$|^password_encryption$'"
              n3:
                command: >-
                  psql --host 10.77.0.3 --username postgres --no-align --tuples-only
                  --field-separator = --command "SELECT name, unnest(ARRAY[setting, current_setting(name)])
                  FROM pg_settings WHERE source <> 'client' AND name !~
                  '^wal_(level|buffers|compression)$|^password_encryption$'"
        remedies:
        - apply: >-
            Run `ALTER SYSTEM SET synchronous_commit = on` and `SELECT pg_reload_conf()` on
            every server. If its command has the option, change it there and restart it
          behaviour: PostgreSQL documents that a crash can lose the last asynchronous commits
          effect: prevents
          faults:
          - kill
          - power-cut
          from:
          - "off"
          is_config: true
          option: synchronous_commit
          planned: "on"
          price: every commit waits for the disk
          setting: synchronous_commit
          source: https://www.postgresql.org/docs/current/wal-async-commit.html
          symptom: lost-writes
          to: "on"
        - apply: >-
            Run `ALTER SYSTEM SET fsync = on` and `SELECT pg_reload_conf()` on every
            server. If its command has the option, change it there and restart it
          behaviour: >-
            PostgreSQL documents that a power cut can lose or corrupt data that was not
            synced
          effect: prevents
          faults:
          - power-cut
          from:
          - "off"
          is_config: true
          option: fsync
          planned: "on"
          price: every commit waits for the disk
          setting: fsync
          source: https://www.postgresql.org/docs/current/runtime-config-wal.html
          symptom: lost-writes
          to: "on"
        - at: replica
          behaviour: PostgreSQL documents that a standby lags behind its primary
          effect: prevents
          from:
          - own
          price: the primary serves every read
          setting: read
          source: https://www.postgresql.org/docs/current/hot-standby.html
          symptom: stale-reads
          to: primary
        - behaviour: >-
            PostgreSQL documents that a standby is only eventually consistent with its
            primary
          effect: prevents
          from:
          - own
          keeps: read-committed
          price: the primary serves every read
          reaches: strong-snapshot-isolation
          setting: read
          source: https://www.postgresql.org/docs/current/hot-standby.html
          symptom: anomalies
          to: primary
          when:
            isolation:
            - repeatable-read
        - behaviour: PostgreSQL documents that Read Committed gives each statement its own snapshot
          effect: prevents
          from:
          - read-committed
          keeps: read-committed
          price: some transactions are aborted, and must be retried
          reaches: strict-serializable
          setting: isolation
          source: https://www.postgresql.org/docs/current/transaction-iso.html
          symptom: anomalies
          to: serializable
          with:
            read: primary
        - behaviour: >-
            PostgreSQL documents that Repeatable Read is snapshot isolation, which allows
            write skew
          effect: prevents
          from:
          - repeatable-read
          keeps: snapshot-isolation
          price: some transactions are aborted, and must be retried
          reaches: strict-serializable
          setting: isolation
          source: https://www.postgresql.org/docs/current/transaction-iso.html
          symptom: anomalies
          to: serializable
          with:
            read: primary
      decisions:
        awaits_evidence: true
        expects_leader: true
        watches_replicas: true
      load:
        policy: up-to
      sql:
        file: built-in workload sql
        invariants:
        - name: shift-covered
          query:
            line: 28
            text: >-
              SELECT shift FROM rota GROUP BY shift HAVING count(CASE WHEN on_call THEN 1
              END) = 0
        setup:
        - line: 8
          text: >-
            CREATE TABLE rota (shift int, doctor varchar(20), on_call boolean NOT NULL,
            PRIMARY KEY (shift, doctor))
        - line: 9
          text: >-
            INSERT INTO rota VALUES (1, 'alice', true), (1, 'bob', true), (2, 'alice',
            true), (2, 'bob', true)
        transactions:
        - name: go-off-call
          parameters:
          - generator:
              range:
              - 1
              - 2
            name: shift
          - generator:
              one-of:
              - alice
              - bob
            name: doctor
          steps:
          - into:
            - doctors
            sql:
              line: 14
              text: SELECT count(*) FROM rota WHERE shift = :shift AND on_call
          - condition:
              line: 16
              text: doctors >= 2
            delay: 10ms
            sql:
              line: 18
              text: UPDATE rota SET on_call = false WHERE shift = :shift AND doctor = :doctor
          weight: 1
        - name: call-in-backup
          parameters:
          - generator:
              range:
              - 1
              - 2
            name: shift
          steps:
          - into:
            - doctors
            sql:
              line: 23
              text: SELECT count(*) FROM rota WHERE shift = :shift AND on_call
          - condition:
              line: 25
              text: doctors = 1
            sql:
              line: 26
              text: UPDATE rota SET on_call = true WHERE shift = :shift AND NOT on_call
          weight: 1
      stack:
        deployments: {}
        stop-signals:
          n1: SIGINT
          n2: SIGINT
          n3: SIGINT
      traits:
        failover: false
        private_tmp: true
  nodes:
  - name: n1
    ip: "10.77.0.1"
    port: null
    site:
      sandbox:
        start: exec unshare --user --map-user=postgres --map-group=postgres --ipc sh start.sh
        errors:
        - "^*] PANIC: "
        - "^TRAP: "
        - "^*] LOG:  *(PID *) was terminated by signal 11:"
        - "^*] LOG:  *(PID *) was terminated by signal 6:"
        environment: {}
        files:
          any-1.conf: |
            synchronous_standby_names = 'ANY 1 (n2, n3)'
          async.conf: |
            synchronous_standby_names = ''
          first-1.conf: |
            synchronous_standby_names = 'FIRST 1 (n2, n3)'
          pg_hba.conf: |
            host all,replication all all trust
          postgresql.conf: |
            include 'async.conf'
            include_if_exists 'wal-keep.conf'
            cluster_name = 'n1'      # the standby's name at the primary
            listen_addresses = '10.77.0.1'
            unix_socket_directories = ''
            hba_file = '{data}/pg_hba.conf'
            max_connections = 1000
            # Detect deadlocks well within the clients' 1 s timeout.
            deadlock_timeout = 50ms
            shared_buffers = 32MB
            dynamic_shared_memory_type = mmap
            wal_sender_timeout = 3s
            wal_receiver_timeout = 3s
            wal_retrieve_retry_interval = 500ms
          remote-apply.conf: |
            synchronous_standby_names = 'FIRST 2 (n2, n3)'
            synchronous_commit = remote_apply
          remote-write.conf: |
            synchronous_standby_names = 'FIRST 2 (n2, n3)'
            synchronous_commit = remote_write
          start.sh: |
            # Debian has a directory for each major version. Use the newest.
            [ "$SPLITBRAIN_BUILD" ] || PATH=$(ls -v /usr/lib/postgresql/*/bin/postgres 2> /dev/null | sed -n '$s,/postgres$,:,p')$PATH
            primary=$(echo 10.77.0.1 10.77.0.2 10.77.0.3 | cut -d ' ' -f 1)
            upstream=$primary
            if [ primary = previous ] && [ 1 != 1 ]; then
              upstream=$(echo 10.77.0.1 10.77.0.2 10.77.0.3 | cut -d ' ' -f $((1 - 1)))
            fi
            if [ -s database/PG_VERSION ]; then
              :  # A restart keeps the existing data.
            elif [ 10.77.0.1 = $primary ]; then
              initdb --username postgres --no-locale --encoding UTF8 database
            else
              # On a slow disk, `wal_sender_timeout` would end a stream of WAL.
              until pg_basebackup --host $upstream --username postgres --checkpoint fast \
                --wal-method fetch --write-recovery-conf --pgdata database
              do sleep 0.2; done
            fi
            # By default, a checkpoint removes the WAL that an absent standby still needs.
            keep=wal_keep_size=128MB
            [ "$(cat database/PG_VERSION)" != 12 ] || keep=wal_keep_segments=8
            echo $keep > wal-keep.conf
            exec postgres -D database -c config_file={data}/postgresql.conf
        ready:
          probe:
            command: |
              psql --host 10.77.0.1 --username postgres --no-align --tuples-only --command "SELECT 'streams' WHERE NOT pg_is_in_recovery() AND CASE 'primary' WHEN 'previous' THEN 1 ELSE 2 END = (SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming') OR EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming')"
          contains: streams
          within: 1m
  - name: n2
    ip: "10.77.0.2"
    port: null
    site:
      sandbox:
        start: exec unshare --user --map-user=postgres --map-group=postgres --ipc sh start.sh
        errors:
        - "^*] PANIC: "
        - "^TRAP: "
        - "^*] LOG:  *(PID *) was terminated by signal 11:"
        - "^*] LOG:  *(PID *) was terminated by signal 6:"
        environment: {}
        files:
          any-1.conf: |
            synchronous_standby_names = 'ANY 1 (n2, n3)'
          async.conf: |
            synchronous_standby_names = ''
          first-1.conf: |
            synchronous_standby_names = 'FIRST 1 (n2, n3)'
          pg_hba.conf: |
            host all,replication all all trust
          postgresql.conf: |
            include 'async.conf'
            include_if_exists 'wal-keep.conf'
            cluster_name = 'n2'      # the standby's name at the primary
            listen_addresses = '10.77.0.2'
            unix_socket_directories = ''
            hba_file = '{data}/pg_hba.conf'
            max_connections = 1000
            # Detect deadlocks well within the clients' 1 s timeout.
            deadlock_timeout = 50ms
            shared_buffers = 32MB
            dynamic_shared_memory_type = mmap
            wal_sender_timeout = 3s
            wal_receiver_timeout = 3s
            wal_retrieve_retry_interval = 500ms
          remote-apply.conf: |
            synchronous_standby_names = 'FIRST 2 (n2, n3)'
            synchronous_commit = remote_apply
          remote-write.conf: |
            synchronous_standby_names = 'FIRST 2 (n2, n3)'
            synchronous_commit = remote_write
          start.sh: |
            # Debian has a directory for each major version. Use the newest.
            [ "$SPLITBRAIN_BUILD" ] || PATH=$(ls -v /usr/lib/postgresql/*/bin/postgres 2> /dev/null | sed -n '$s,/postgres$,:,p')$PATH
            primary=$(echo 10.77.0.1 10.77.0.2 10.77.0.3 | cut -d ' ' -f 1)
            upstream=$primary
            if [ primary = previous ] && [ 2 != 1 ]; then
              upstream=$(echo 10.77.0.1 10.77.0.2 10.77.0.3 | cut -d ' ' -f $((2 - 1)))
            fi
            if [ -s database/PG_VERSION ]; then
              :  # A restart keeps the existing data.
            elif [ 10.77.0.2 = $primary ]; then
              initdb --username postgres --no-locale --encoding UTF8 database
            else
              # On a slow disk, `wal_sender_timeout` would end a stream of WAL.
              until pg_basebackup --host $upstream --username postgres --checkpoint fast \
                --wal-method fetch --write-recovery-conf --pgdata database
              do sleep 0.2; done
            fi
            # By default, a checkpoint removes the WAL that an absent standby still needs.
            keep=wal_keep_size=128MB
            [ "$(cat database/PG_VERSION)" != 12 ] || keep=wal_keep_segments=8
            echo $keep > wal-keep.conf
            exec postgres -D database -c config_file={data}/postgresql.conf
        ready:
          probe:
            command: |
              psql --host 10.77.0.2 --username postgres --no-align --tuples-only --command "SELECT 'streams' WHERE NOT pg_is_in_recovery() AND CASE 'primary' WHEN 'previous' THEN 1 ELSE 2 END = (SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming') OR EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming')"
          contains: streams
          within: 1m
  - name: n3
    ip: "10.77.0.3"
    port: null
    site:
      sandbox:
        start: exec unshare --user --map-user=postgres --map-group=postgres --ipc sh start.sh
        errors:
        - "^*] PANIC: "
        - "^TRAP: "
        - "^*] LOG:  *(PID *) was terminated by signal 11:"
        - "^*] LOG:  *(PID *) was terminated by signal 6:"
        environment: {}
        files:
          any-1.conf: |
            synchronous_standby_names = 'ANY 1 (n2, n3)'
          async.conf: |
            synchronous_standby_names = ''
          first-1.conf: |
            synchronous_standby_names = 'FIRST 1 (n2, n3)'
          pg_hba.conf: |
            host all,replication all all trust
          postgresql.conf: |
            include 'async.conf'
            include_if_exists 'wal-keep.conf'
            cluster_name = 'n3'      # the standby's name at the primary
            listen_addresses = '10.77.0.3'
            unix_socket_directories = ''
            hba_file = '{data}/pg_hba.conf'
            max_connections = 1000
            # Detect deadlocks well within the clients' 1 s timeout.
            deadlock_timeout = 50ms
            shared_buffers = 32MB
            dynamic_shared_memory_type = mmap
            wal_sender_timeout = 3s
            wal_receiver_timeout = 3s
            wal_retrieve_retry_interval = 500ms
          remote-apply.conf: |
            synchronous_standby_names = 'FIRST 2 (n2, n3)'
            synchronous_commit = remote_apply
          remote-write.conf: |
            synchronous_standby_names = 'FIRST 2 (n2, n3)'
            synchronous_commit = remote_write
          start.sh: |
            # Debian has a directory for each major version. Use the newest.
            [ "$SPLITBRAIN_BUILD" ] || PATH=$(ls -v /usr/lib/postgresql/*/bin/postgres 2> /dev/null | sed -n '$s,/postgres$,:,p')$PATH
            primary=$(echo 10.77.0.1 10.77.0.2 10.77.0.3 | cut -d ' ' -f 1)
            upstream=$primary
            if [ primary = previous ] && [ 3 != 1 ]; then
              upstream=$(echo 10.77.0.1 10.77.0.2 10.77.0.3 | cut -d ' ' -f $((3 - 1)))
            fi
            if [ -s database/PG_VERSION ]; then
              :  # A restart keeps the existing data.
            elif [ 10.77.0.3 = $primary ]; then
              initdb --username postgres --no-locale --encoding UTF8 database
            else
              # On a slow disk, `wal_sender_timeout` would end a stream of WAL.
              until pg_basebackup --host $upstream --username postgres --checkpoint fast \
                --wal-method fetch --write-recovery-conf --pgdata database
              do sleep 0.2; done
            fi
            # By default, a checkpoint removes the WAL that an absent standby still needs.
            keep=wal_keep_size=128MB
            [ "$(cat database/PG_VERSION)" != 12 ] || keep=wal_keep_segments=8
            echo $keep > wal-keep.conf
            exec postgres -D database -c config_file={data}/postgresql.conf
        ready:
          probe:
            command: |
              psql --host 10.77.0.3 --username postgres --no-align --tuples-only --command "SELECT 'streams' WHERE NOT pg_is_in_recovery() AND CASE 'primary' WHEN 'previous' THEN 1 ELSE 2 END = (SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming') OR EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming')"
          contains: streams
          within: 1m
  clients: beside
  settings:
    isolation: read-committed
    "n": "3"
    queue: skip-locked
    read: primary
    replication: async
    timers: short
    upstream: primary
    waits: all
  operations:
  - read
  - write
  - cas
  types:
  - list-append
  - rw-register
  - bank
  - queue
  - sql
  version: |
    [ "$SPLITBRAIN_BUILD" ] || PATH=$(ls -v /usr/lib/postgresql/*/bin/postgres 2> /dev/null | sed -n '$s,/postgres$,:,p')$PATH
    postgres --version | sed 's/[^0-9]*\([0-9.]*\).*/\1/'
  prepare: null
  failover_allowance: 4s
  warm_up: 1s
  sysctl:
    net.ipv4.tcp_retries2: "4"
    net.ipv4.tcp_syn_retries: "1"
  needs:
  - program: /usr/lib/postgresql/*/bin/postgres
    or: postgres
    from:
      debian: postgresql
