request:
  workload: config.yaml
  target: redis-replication
  set: []
  seed: null
  time: null
seed: 2326671479
workload:
  name: config
  data_type: register
  operations:
    read: 5
    write: 3
    cas: 2
  keys: 10
  writes_per_key: 4294967295
  clients: 1
  rate: 10.0
  timeout: 1s
  phases:
  - healthy:
      length: 2s
  - faults:
      partitions: []
      nodes:
      - fault: kill
        nodes: replica
        drawn:
        - n1
        - n2
        - n3
      length: 1s
      most: 1s
  - healthy:
      length: 2s
  - settle:
      limit: 15s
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
          value: "20"
        - label: maxmemory
          replaces: null
          value: 100mb
        deviations:
        - label: min-replicas-max-lag
          value: "2"
          vendor: "10"
        - label: repl-diskless-sync-delay
          value: "0"
          vendor: "5"
        steps:
        - commands: []
          expected:
          - - hz
            - "20"
          - - maxmemory
            - 100mb
          node: n1
          read_back:
            command: >-
              redis-cli -e -h 10.77.0.1 config get '*' | paste - - | grep -v
              ^notify-keyspace-events
          unknown: rejected
        - commands: []
          expected:
          - - hz
            - "20"
          - - maxmemory
            - 100mb
          node: n2
          read_back:
            command: >-
              redis-cli -e -h 10.77.0.2 config get '*' | paste - - | grep -v
              ^notify-keyspace-events
          unknown: rejected
        - commands: []
          expected:
          - - hz
            - "20"
          - - maxmemory
            - 100mb
          node: n3
          read_back:
            command: >-
              redis-cli -e -h 10.77.0.3 config get '*' | paste - - | grep -v
              ^notify-keyspace-events
          unknown: rejected
      decisions:
        awaits_evidence: true
        watches_replicas: true
      load:
        policy: kept
      options:
      - name: hz
        service: redis
        value: 20
      - name: maxmemory
        service: redis
        value: 100mb
      services:
        n1:
          role: database
          roles:
            clients: true
            data: true
            votes: false
        n2:
          role: database
          roles:
            clients: true
            data: true
            votes: false
        n3:
          role: database
          roles:
            clients: true
            data: true
            votes: false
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
            hz 20
            maxmemory 100mb
        ready:
          probe:
            command: |
              redis-cli -h 10.77.0.1 info replication | grep -Eq "slave$((2 - 1)):.*state=online|master_link_status:up" && echo replicated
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
            appendonly no
            appendfsync everysec
            hz 20
            maxmemory 100mb
        ready:
          probe:
            command: |
              redis-cli -h 10.77.0.2 info replication | grep -Eq "slave$((2 - 1)):.*state=online|master_link_status:up" && echo replicated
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
            hz 20
            maxmemory 100mb
        ready:
          probe:
            command: |
              redis-cli -h 10.77.0.3 info replication | grep -Eq "slave$((2 - 1)):.*state=online|master_link_status:up" && echo replicated
          contains: replicated
          within: 1m
  clients: beside
  settings:
    appendfsync: everysec
    appendonly: "no"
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
