request:
  workload: faults.yaml
  target: store.yaml
  set: []
  seed: 1
  time: null
seed: 1
workload:
  name: faults
  data_type: register
  promise: no write is lost
  operations:
    read: 1
    write: 1
  keys: 10
  writes_per_key: 4294967295
  clients: 5
  rate: 20.0
  timeout: 1s
  phases:
  - healthy:
      length: 2s
  - faults:
      partitions:
      - isolate-one
      drawn:
      - - n2
      nodes:
      - fault: kill
        nodes:
          nodes:
          - n1
        options:
          when:
            event:
              log:
                pattern: receiving snapshot
        drawn:
        - n2
        - n1
        lasts: 2s
      length: 10s
      most: 10s
  - faults:
      partitions: []
      nodes:
      - fault: partition
        nodes: all
        options:
          both-ways: true
          shape:
            one-way:
              from:
              - n1
              to:
              - n2
      length: 3s
      most: 3s
  - faults:
      partitions: []
      nodes:
      - fault: pause
        nodes: one
        options:
          until:
            event: write-elsewhere
        drawn:
        - n1
        - n2
        from: 1s
      - fault: link
        nodes:
          nodes:
          - n2
        options:
          delay: 100MS
          until:
            event: others-end
        drawn:
        - n1
        - n2
      length: 10s
      most: 10s
  - faults:
      partitions: []
      nodes:
      - fault: restart
        nodes: all
        options:
          rendered:
          - node: n1
            server:
              environment: {}
              files: {}
              ready: null
              start: store --listen 10.77.0.1 --lease 60
            settings:
              lease: "60"
              read: strong
          - node: n2
            server:
              environment: {}
              files: {}
              ready: null
              start: store --listen 10.77.0.2 --lease 60
            settings:
              lease: "60"
              read: strong
          set:
            lease: "60"
        drawn:
        - n1
        - n2
        rolling: 2s
      length: 9s
      most: 9s
  - faults:
      partitions: []
      nodes:
      - fault: admin
        nodes:
          nodes:
          - n2
        options:
          operation: compact
        drawn:
        - n2
        - n1
      length: 2s
      most: 2s
  - faults:
      partitions: []
      nodes:
      - fault: run
        nodes:
          nodes:
          - n2
        options:
          command: touch {data}/full
          undo: rm {data}/full
        drawn:
        - n1
        - n2
      length: 2s
      most: 2s
  - healthy:
      length: 2.9s
  - faults:
      partitions: []
      nodes:
      - fault: kill
        nodes: one
        drawn:
        - n1
        - n2
      length: 5.7s
      most: 5.7s
  - healthy:
      length: 13.4s
  - settle:
      limit: 5s
  checks:
  - linearizable
  - convergent
  - durable
  expect:
  - p99<200milliseconds
  - p99(writes,after-recovery)<50ms
target:
  name: store
  folder: /srv/shop
  driver: http
  driver_config:
    $splitbrain:
      about: A key-value store
      admin:
        compact:
          n1: store-admin compact 10.77.0.1
          n2: store-admin compact 10.77.0.2
      await_recovery: true
      data:
        preload:
          keys: 100
          value_size: 1024
        value_size: 1024
      decisions:
        advisory_convergent: true
        awaits_evidence: true
        expects_leader: true
        phase_lines:
        - key: healthy
          position: "16"
          role: baseline
          value: 2s
        - key: for
          position: "20"
          role: other-fault
          value: 10s
        - key: for
          position: "21"
          role: other-fault
          value: 3s
        - key: for
          position: "25"
          role: other-fault
          value: 10s
        - key: for
          position: "26"
          role: other-fault
          value: 9s
        - key: for
          position: "27"
          role: other-fault
          value: 2s
        - key: for
          position: "28"
          role: other-fault
          value: 2s
        - key: settle
          position: "30"
          role: settle
          value: 5s
        title: Every kind of timing
        tracks_loss: true
        watches_replicas: true
      hooks:
        setup: store-admin keygen
      load:
        key_choice: targeted
        long_timeout:
          nanos: 0
          secs: 5
        phase_rates:
          "0": 5.0
        policy: up-to
        random_phases:
        - 8
        routing: failover
      network:
        delay: 100MS
      replication:
        diverges: true
        own_diverges: true
        repair_time:
          nanos: 0
          secs: 5
      tolerance:
        diverges: true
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
