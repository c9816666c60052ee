request:
  workload: findings/redis-py-retries
  target: findings/redis-py
  set:
  - retry=default
  seed: 1
  time: null
seed: 1
workload:
  name: redis-py-retries
  data_type: counter
  operations:
    read: 1
    add: 1
  keys: 10
  writes_per_key: null
  clients: 3
  rate: 20.0
  timeout: 8s
  phases:
  - healthy:
      length: 2s
  - faults:
      partitions: []
      nodes:
      - fault: link
        nodes: all
        options:
          lost-responses: 5%
          to: clients
        drawn:
        - n1
      length: 6s
      most: 6s
  - healthy:
      length: 3s
  - settle:
      limit: 5s
  checks:
  - linearizable
  - convergent
  - durable
target:
  name: redis-py
  driver: shell
  driver_config:
    $splitbrain:
      about: one Redis server, through the redis-py client library
      decisions:
        advisory_convergent: true
        awaits_evidence: true
        tracks_loss: true
        watches_replicas: true
      load:
        policy: kept
        retries: 2
      replication:
        replica_reads: false
      shell:
        code:
          language: python
          source: findings/redis-py.py
        directory: '.'
        optional_functions:
        - replica_read
        script:
          file: built-in workload findings/redis-py-retries
          invariants: []
          setup: []
          transactions:
          - name: add
            parameters: []
            steps:
            - sql:
                line: 0
                text: add
            weight: 1
          - name: read
            parameters: []
            steps:
            - sql:
                line: 0
                text: read
            weight: 1
  nodes:
  - name: n1
    ip: "10.77.0.1"
    port: null
    site:
      sandbox:
        start: >-
          exec redis-server --bind 10.77.0.1 --protected-mode no --dir {data} --save ""
          --appendonly yes --appendfsync always
        errors:
        - crashed by signal
        - === ASSERTION FAILED ===
        environment: {}
        files: {}
        ready:
          probe:
            command: redis-cli -h 10.77.0.1 ping
          contains: PONG
          within: 30s
  clients: beside
  settings:
    retry: default
  operations: []
  types:
  - counter
  version: echo 8.2.1
  prepare: null
  failover_allowance: 5s
  warm_up: 1s
  sysctl: {}
  needs:
  - program: redis-server
    from:
      debian: redis-server
  - program: python3
    from:
      debian: python3
  - program: "{tools}/lib/redis-8.2.1"
    from:
      install: >-
        pip install redis==8.2.1
        --hash=sha256:950fa56fe0e16d12f82ab793875f7516dcb3d0d42151accbdfed5a8775c971b1
  - program: "{tools}/lib/async-timeout-5.0.1"
    from:
      install: >-
        pip install async-timeout==5.0.1
        --hash=sha256:39e3809566ff85354557ec2398b55e096c8364bacac9405a7a1fa429e77fe76c
