request:
  workload: pause
  target: redis --attach 127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003,127.0.0.1:7004
  set: []
  seed: 1
  time: null
seed: 1
workload:
  name: pause
  data_type: register
  operations:
    read: 5
    write: 3
    cas: 2
  keys: 10
  writes_per_key: 4294967295
  clients: 5
  rate: 50.0
  timeout: 1s
  phases:
  - healthy:
      length: 3s
  - faults:
      partitions: []
      nodes:
      - fault: pause
        nodes: primary
        drawn:
        - n4
        - n1
        - n2
        - n3
      length: 10s
      most: 10s
  - healthy:
      length: 10s
  - settle:
      limit: 15s
  checks:
  - linearizable
  - convergent
  - durable
target:
  name: redis
  driver: redis
  driver_config:
    $splitbrain:
      applications:
      - shop
      config:
        record:
          clients:
          - read
          - wait
          failover_timers:
            allowed:
              nanos: 0
              secs: 4
            detection:
              cluster-node-timeout:
                nanos: 2000000
                secs: 0
            requires:
              cluster-enabled: "yes"
            retry:
              cluster-node-timeout:
                nanos: 4000000
                secs: 0
          services:
          - name: redis
            options:
            - min-replicas-to-write
            - min-replicas-max-lag
            - appendonly
            - appendfsync
            - cluster-enabled
            - cluster-node-timeout
            - cluster-require-full-coverage
        remedies:
        - behaviour: Redis documents that a failover can lose writes
          caveat: It is still not linearizable, and other failovers may lose writes
          effect: prevents
          from:
          - "0"
          - unset
          price: each write is followed by WAIT, which times out without a replica
          setting: wait
          source: https://redis.io/docs/latest/commands/wait/
          symptom: lost-writes
          to: "1"
        - apply: Run `CONFIG SET appendonly yes` and `CONFIG REWRITE` on every server
          apply_in_container: >-
            Run `CONFIG SET appendonly yes` on every server, and add `--appendonly yes` to
            its container's command
          behaviour: Redis documents that a crash loses all writes since the last snapshot
          disables:
            appendfsync:
            - always
          effect: prevents
          faults:
          - kill
          from:
          - "no"
          is_manual: true
          option: appendonly
          price: every write is appended to a file
          setting: appendonly
          source: https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/
          symptom: lost-writes
          to: "yes"
        - apply: >-
            Run `CONFIG SET appendonly yes appendfsync always` and `CONFIG REWRITE` on
            every server
          apply_in_container: >-
            Run `CONFIG SET appendonly yes appendfsync always` on every server, and add
            `--appendonly yes --appendfsync always` to its container's command
          behaviour: Redis documents that a crash loses all writes since the last snapshot
          disables:
            appendfsync:
            - always
          effect: prevents
          faults:
          - power-cut
          from:
          - "no"
          is_manual: true
          option: appendonly
          price: every write waits for the disk
          setting: appendonly
          source: https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/
          symptom: lost-writes
          to: "yes"
          with:
            appendfsync: always
        - apply: Run `CONFIG SET appendonly yes` and `CONFIG REWRITE` on every server
          apply_in_container: >-
            Run `CONFIG SET appendonly yes` on every server, and add `--appendonly yes` to
            its container's command
          behaviour: Redis documents that a server without persistence restarts empty
          disables:
            appendfsync:
            - always
          effect: prevents
          faults:
          - stop
          - restart
          from:
          - "no"
          is_manual: true
          option: appendonly
          price: every write is appended to a file
          setting: appendonly
          source: https://redis.io/docs/latest/operate/oss_and_stack/management/replication/
          symptom: lost-writes
          to: "yes"
          when:
            save:
            - "off"
        - apply: Run `CONFIG SET appendfsync always` and `CONFIG REWRITE` on every server
          apply_in_container: >-
            Run `CONFIG SET appendfsync always` on every server, and add `--appendfsync
            always` to its container's command
          behaviour: Redis documents that a power cut can lose the last second of writes
          effect: prevents
          faults:
          - power-cut
          from:
          - everysec
          is_manual: true
          option: appendfsync
          price: every write waits for the disk
          setting: appendfsync
          source: https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/
          symptom: lost-writes
          to: always
          when:
            appendonly:
            - "yes"
        - at: replica
          behaviour: Redis documents that replicas lag behind their primary
          effect: prevents
          from:
          - replica
          price: the primary serves every read
          setting: read
          source: https://redis.io/docs/latest/operate/oss_and_stack/management/replication/
          symptom: stale-reads
          to: primary
      decisions:
        awaits_evidence: true
        expects_leader: true
        tracks_loss: true
        watches_replicas: true
      errors:
        is_inherited: true
        patterns:
        - "^panic: "
      load:
        policy: up-to
      load_flags:
        concurrency: null
        consent:
          force: true
        rate: null
        routing: null
      services:
        n1:
          beside:
          - 8008
          daemons:
          - is_manager: true
            ports:
            - 8008
            process: 41
            program: patroni
            started: 7
            workers:
            - 42
          role: database
          roles:
            clients: true
            data: true
            votes: true
      survey:
        bypasses:
        - a tunnel
        clusters:
        - - n1
          - n2
        dependencies:
        - n4
        health:
          n1:
            reported:
              delay:
                nanos: 0
                secs: 1
              discards_log: raise the backlog
              peers: 3
              position: null
              replication: null
              roles:
                clients: true
                data: true
                votes: true
              supporting: 1
          n2: down
          n3:
            unanswered: timed out
        is_unattended: true
        managers:
        - repmgrd
        missing:
        - address: 192.0.2.9:26379
          kind: sentinel
          reach: elsewhere
          votes: true
        neighbours:
        - name: cache
          nodes:
          - n1
        open_links:
        - cause: a proxy
          ends:
          - n1
          - n2
          fix: add it
        primaries:
        - n1
        product: Valkey
        refusal: a voter is missing
        unfenced_manager: repmgr
  nodes:
  - name: n1
    ip: "127.0.0.1"
    port: 7001
    site:
      local:
        process: 40
  - name: n2
    ip: "127.0.0.1"
    port: 7002
    site:
      namespace:
        process: 50
  - name: n3
    ip: "127.0.0.1"
    port: 7003
    site:
      docker:
        container: kv-3
        process: 60
        socket: /run/podman.sock
  - name: n4
    ip: "127.0.0.1"
    port: 7004
    site:
      ssh:
        host: db4
        user: admin
        port: 2222
        key: id_ed25519
        jump: gate
        known-hosts: hosts
        sudo: true
  clients: outside
  settings:
    lock: compare-and-set
    read: primary
    wait: "0"
  operations:
  - read
  - write
  - cas
  - delete
  types:
  - set
  - counter
  - queue
  - priority-queue
  - ids
  - names
  version: null
  prepare: null
  failover_allowance: 6s
  warm_up: 1s
  sysctl: {}
  needs: []
