request:
  workload: config.yaml
  target: redis-replication
  set: []
  seed: 1
  time: null
seed: 1
workload:
  name: config
  data_type: register
  operations:
    read: 5
    write: 3
    cas: 2
  keys: 10
  writes_per_key: 4294967295
  clients: 5
  rate: 20.0
  timeout: 1s
  phases:
  - healthy:
      length: 3s
  - faults:
      partitions: []
      nodes:
      - fault: kill
        nodes: one
        drawn:
        - n3
        - n1
        - n2
      length: 3s
      most: 3s
  - settle:
      limit: 10s
  checks:
  - linearizable
  - convergent
  - durable
target:
  name: redis-replication
  driver: redis-replication
  driver_config:
    $splitbrain:
      about: Redis with one primary and two replicas; no failover
      config:
        applied:
        - label: hz
          replaces: null
          value: "2"
        - label: maxmemory-policy
          replaces: null
          value: noeviction
        - label: n2:appendonly
          recorded_as: appendonly
          replaces: "no"
          value: "yes"
        - label: timeout
          replaces: null
          value: "7"
        deviations:
        - label: min-replicas-max-lag
          value: "2"
          vendor: "10"
        - label: repl-diskless-sync-delay
          value: "0"
          vendor: "5"
        record:
          clients:
          - read
          - wait
          services:
          - name: redis
            options:
            - min-replicas-to-write
            - min-replicas-max-lag
            - appendonly
            - appendfsync
            read_back:
              n1:
                command: >-
                  redis-cli -e -h 10.77.0.1 config get '*' | paste - - | grep -v
                  ^notify-keyspace-events
              n2:
                command: >-
                  redis-cli -e -h 10.77.0.2 config get '*' | paste - - | grep -v
                  ^notify-keyspace-events
              n3:
                command: >-
                  redis-cli -e -h 10.77.0.3 config get '*' | paste - - | grep -v
                  ^notify-keyspace-events
          settings:
            min-replicas: min-replicas-to-write
        remedies:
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
        steps:
        - commands: []
          expected:
          - - hz
            - "2"
          - - maxmemory-policy
            - noeviction
          lines:
          - is_optional: false
            label: "own.conf:1: timeout"
            name: timeout
            value: "7"
          node: n1
          read_back:
            command: >-
              redis-cli -e -h 10.77.0.1 config get '*' | paste - - | grep -v
              ^notify-keyspace-events
          unknown: rejected
        - commands: []
          expected:
          - - hz
            - "2"
          - - maxmemory-policy
            - noeviction
          - - appendonly
            - "yes"
          lines:
          - is_optional: false
            label: "own.conf:1: timeout"
            name: timeout
            value: "7"
          node: n2
          read_back:
            command: >-
              redis-cli -e -h 10.77.0.2 config get '*' | paste - - | grep -v
              ^notify-keyspace-events
          unknown: rejected
        - commands: []
          expected:
          - - hz
            - "2"
          - - maxmemory-policy
            - noeviction
          lines:
          - is_optional: false
            label: "own.conf:1: timeout"
            name: timeout
            value: "7"
          node: n3
          read_back:
            command: >-
              redis-cli -e -h 10.77.0.3 config get '*' | paste - - | grep -v
              ^notify-keyspace-events
          unknown: rejected
      decisions:
        advisory_convergent: true
        awaits_evidence: true
        expects_leader: true
        phase_lines:
        - key: healthy
          position: "3"
          role: baseline
          value: 3s
        - key: for
          position: "3"
          role: other-fault
          value: 3s
        - key: settle
          position: "3"
          role: settle
          value: 10s
        tracks_loss: true
        watches_replicas: true
      load:
        policy: up-to
      load_flags:
        concurrency: null
        config:
        - own.conf
        rate: null
        routing: null
      options:
      - name: hz
        service: redis
        value: 2
      - name: maxmemory-policy
        service: redis
        value: noeviction
      - name: appendonly
        node: n2
        service: redis
        value: "yes"
      - name: own.conf
        service: redis
        text: |
          timeout 7
      traits:
        failover: false
        private_tmp: true
  nodes:
  - name: n1
    ip: "10.77.0.1"
    port: null
    site:
      sandbox:
        start: |
          set -- 10.77.0.1 10.77.0.2 10.77.0.3; primary=$1; set --; [ 10.77.0.1 = $primary ] || set -- --replicaof $primary 6379; exec redis-server {data}/redis.conf "$@"
        errors:
        - ^*# * * crashed by signal
        - ^*# === ASSERTION FAILED ===
        - ^*# Guru Meditation
        environment: {}
        files:
          redis.conf: |
            port 6379
            bind 10.77.0.1
            bind-source-addr 10.77.0.1
            protected-mode no
            dir {data}
            min-replicas-to-write 0
            min-replicas-max-lag 2
            repl-diskless-sync-delay 0
            appendonly no
            appendfsync everysec
            hz 2
            maxmemory-policy noeviction
            timeout 7
        ready:
          probe:
            command: |
              last="slave$((2 - 1)):.*state=online"; [ 2 != 0 ] || last=role:master; redis-cli -h 10.77.0.1 info replication | grep -Eq "$last|master_link_status:up" && echo replicated
          contains: replicated
          within: 1m
  - name: n2
    ip: "10.77.0.2"
    port: null
    site:
      sandbox:
        start: |
          set -- 10.77.0.1 10.77.0.2 10.77.0.3; primary=$1; set --; [ 10.77.0.2 = $primary ] || set -- --replicaof $primary 6379; exec redis-server {data}/redis.conf "$@"
        errors:
        - ^*# * * crashed by signal
        - ^*# === ASSERTION FAILED ===
        - ^*# Guru Meditation
        environment: {}
        files:
          redis.conf: |
            port 6379
            bind 10.77.0.2
            bind-source-addr 10.77.0.2
            protected-mode no
            dir {data}
            min-replicas-to-write 0
            min-replicas-max-lag 2
            repl-diskless-sync-delay 0
            appendfsync everysec
            hz 2
            maxmemory-policy noeviction
            timeout 7
            appendonly yes
        ready:
          probe:
            command: |
              last="slave$((2 - 1)):.*state=online"; [ 2 != 0 ] || last=role:master; redis-cli -h 10.77.0.2 info replication | grep -Eq "$last|master_link_status:up" && echo replicated
          contains: replicated
          within: 1m
  - name: n3
    ip: "10.77.0.3"
    port: null
    site:
      sandbox:
        start: |
          set -- 10.77.0.1 10.77.0.2 10.77.0.3; primary=$1; set --; [ 10.77.0.3 = $primary ] || set -- --replicaof $primary 6379; exec redis-server {data}/redis.conf "$@"
        errors:
        - ^*# * * crashed by signal
        - ^*# === ASSERTION FAILED ===
        - ^*# Guru Meditation
        environment: {}
        files:
          redis.conf: |
            port 6379
            bind 10.77.0.3
            bind-source-addr 10.77.0.3
            protected-mode no
            dir {data}
            min-replicas-to-write 0
            min-replicas-max-lag 2
            repl-diskless-sync-delay 0
            appendonly no
            appendfsync everysec
            hz 2
            maxmemory-policy noeviction
            timeout 7
        ready:
          probe:
            command: |
              last="slave$((2 - 1)):.*state=online"; [ 2 != 0 ] || last=role:master; redis-cli -h 10.77.0.3 info replication | grep -Eq "$last|master_link_status:up" && echo replicated
          contains: replicated
          within: 1m
  clients: beside
  settings:
    appendfsync: everysec
    appendonly: "no"
    lock: compare-and-set
    min-replicas: "0"
    "n": "3"
    read: primary
    save: default
    timers: short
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
  version: redis-server --version | sed 's/.*v=\([^ ]*\).*/\1/'
  prepare: null
  failover_allowance: 1s
  warm_up: 1s
  sysctl:
    net.ipv4.tcp_retries2: "4"
    net.ipv4.tcp_syn_retries: "1"
  needs:
  - program: redis-server
    from:
      debian: redis-server
  - program: redis-cli
    from:
      debian: redis-tools
