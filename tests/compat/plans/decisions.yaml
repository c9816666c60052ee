request:
  workload: register
  target: store.yaml
  set: []
  seed: 1
  time: 30s
  expect:
  - stale=0
  fault:
  - "pause: one"
seed: 1
workload:
  name: register
  data_type: register
  operations:
    read: 5
    write: 5
  keys: 10
  writes_per_key: 50
  clients: 2
  rate: 12.5
  timeout: 1s
  phases:
  - healthy:
      length: 2.571s
  - faults:
      partitions: []
      nodes:
      - fault: pause
        nodes: one
        drawn:
        - n2
        - n1
      length: 10.286s
      most: 10.286s
  - healthy:
      length: 3.429s
  - faults:
      partitions: []
      nodes:
      - fault: pause
        nodes: one
        drawn:
        - n2
        - n1
      length: 10.286s
      most: 10.286s
  - healthy:
      length: 3.428s
  - settle:
      limit: 15s
  checks:
  - linearizable
  - convergent
  - durable
  expect:
  - stale=0
target:
  name: store
  folder: /srv/shop
  driver: http
  driver_config:
    $splitbrain:
      about: A key-value store
      decisions:
        adaptations:
        - no-cas
        advisory_available: true
        advisory_convergent: true
        advisory_durable: true
        audit: true
        awaits_evidence: true
        changes:
        - kind: field
          message: fewer keys
          subject: keys
        denied_command: SADD
        expects_leader: true
        fixed_times: true
        has_new_criteria: true
        is_round: true
        known_failure:
        - linearizable
        lacks_cap_phases: true
        omits_agreement: true
        ordinary_final_reads: true
        phase_lines:
        - key: healthy
          position: w.yaml:3
          role: baseline
          value: 2s
        promised_isolation: snapshot-isolation
        restarts_after_crash: true
        rotates_leader: true
        short_partition: too short
        soak:
          length: 1h
          round: 5m
        time_limit:
          nanos: 0
          secs: 90
        title: Every decision
        tracks_loss: true
        watches_replicas: true
        writes_once: true
      for_hunt: true
      hooks:
        setup: store-admin keygen
      latency: "5"
      load:
        policy:
          lowered-from: 50.0
        routing: failover
      load_flags:
        cluster:
          applications: []
          failover: false
        concurrency: 2n
        max_partition: 1m
        rate: "50"
        routing: failover
      network:
        delay: 5ms
      no_primary: true
      replication:
        diverges: true
        own_diverges: true
        repair_time:
          nanos: 0
          secs: 5
      tolerance:
        assume: ap
        diverges:
        - kill
      tolerance_flags:
        assume: ap
        diverges:
        - kill
      traits:
        failover: false
    port: 80
    read:
      method: GET
      missing: 404
      url: http://{address}/{key}?mode={read}
      value:
        pointer: ""
    write:
      body: "{value}"
      method: PUT
      url: http://{address}/{key}
  nodes:
  - name: n1
    ip: "10.77.0.1"
    port: null
    site:
      sandbox:
        start: store --listen 10.77.0.1 --lease 5
        environment: {}
        files: {}
        ready: null
  - name: n2
    ip: "10.77.0.2"
    port: null
    site:
      sandbox:
        start: store --listen 10.77.0.2 --lease 5
        environment: {}
        files: {}
        ready: null
  clients: beside
  settings:
    lease: "5"
    read: strong
  operations:
  - read
  - write
  - replica-read
  version: null
  prepare: null
  failover_allowance: 5s
  warm_up: 1s
  sysctl: {}
  needs:
  - program: "{tools}/pypi/store"
    from:
      install: >-
        pip install store==1.2
        --hash=sha256:0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f
  - program: store-admin
    from:
      install: "pip install store-admin==1 --hash=sha256:0f "
