request:
  workload: workloads.yaml
  target: store.yaml
  set: []
  seed: 1
  time: null
seed: 1
workload:
  name: workloads
  data_type: register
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
      length: 3s
  - faults:
      partitions:
      - isolate-one
      drawn:
      - - n2
      length: 15s
      most: 3m
  - healthy:
      length: 4s
  - settle:
      limit: 10s
  checks:
  - linearizable
  - convergent
  - durable
target:
  name: store
  folder: /srv/shop
  driver: http
  driver_config:
    $splitbrain:
      about: A key-value store
      decisions:
        advisory_convergent: true
        awaits_evidence: true
        expects_leader: true
        phase_lines:
        - key: healthy
          position: "8:10"
          role: baseline
          value: 3s
        - key: for
          position: "8"
          role: cap-partition
          value: 15s
        - key: healthy
          position: 8:66
          role: after-faults
          value: 4s
        - key: settle
          position: "8"
          role: settle
          value: 10s
        tracks_loss: true
        watches_replicas: true
      hooks:
        setup: store-admin keygen
      load:
        policy: up-to
        routing: per-request
      replication:
        diverges: true
        own_diverges: true
        repair_time:
          nanos: 0
          secs: 5
      tolerance:
        diverges: true
      workloads:
      - extras:
          decisions:
            advisory_convergent: true
            awaits_evidence: true
            expects_leader: true
            phase_lines:
            - key: healthy
              position: "8:10"
              role: baseline
              value: 3s
            - key: for
              position: "8"
              role: cap-partition
              value: 15s
            - key: healthy
              position: 8:66
              role: after-faults
              value: 4s
            - key: settle
              position: "8"
              role: settle
              value: 10s
            tracks_loss: true
            watches_replicas: true
          load:
            policy: up-to
            routing: per-request
          replication:
            diverges: true
            own_diverges: true
            repair_time:
              nanos: 0
              secs: 5
          tolerance:
            diverges: true
        failover_allowance: 5s
        name: strong
        operations:
        - read
        - write
        - replica-read
        set: []
        settings:
          lease: "5"
          read: strong
        types: []
        warm_up: 1s
        workload:
          checks:
          - linearizable
          - convergent
          - durable
          clients: 5
          data_type: register
          keys: 10
          name: ""
          operations:
            read: 1
            write: 1
          phases: []
          rate: 20.0
          timeout: 1s
          writes_per_key: 4294967295
      - extras:
          data:
            preload: null
            value_size: 1024
          decisions:
            advisory_convergent: true
            awaits_evidence: true
            expects_leader: true
            phase_lines:
            - key: healthy
              position: "8:10"
              role: baseline
              value: 3s
            - key: for
              position: "8"
              role: cap-partition
              value: 15s
            - key: healthy
              position: 8:66
              role: after-faults
              value: 4s
            - key: settle
              position: "8"
              role: settle
              value: 10s
            tracks_loss: true
            watches_replicas: true
          load:
            policy: up-to
          replication:
            diverges: true
            own_diverges: true
            repair_time:
              nanos: 0
              secs: 5
        failover_allowance: 5s
        name: local
        operations:
        - read
        - write
        - replica-read
        set:
        - read=local
        settings:
          lease: "5"
          read: local
        types: []
        warm_up: 1s
        workload:
          checks:
          - linearizable
          - convergent
          - available
          - durable
          clients: 5
          data_type: register
          expect:
          - mixed
          keys: 10
          name: ""
          operations:
            read: 1
            write: 1
          phases: []
          rate: 20.0
          timeout: 1s
          writes_per_key: 4294967295
      - extras:
          decisions:
            advisory_available: true
            advisory_convergent: true
            awaits_evidence: true
            expects_leader: true
            phase_lines:
            - key: healthy
              position: "8:10"
              role: baseline
              value: 3s
            - key: for
              position: "8"
              role: cap-partition
              value: 15s
            - key: healthy
              position: 8:66
              role: after-faults
              value: 4s
            - key: settle
              position: "8"
              role: settle
              value: 10s
            short_partition: "a partition of 15s is too short to judge it. At this load it must last 2m3.3s, including 5s for failover. Use `for: 2m4s` or `rate: 66/s` or `clients: 27`"
            tracks_loss: true
            watches_replicas: true
          load:
            policy: up-to
          replication:
            diverges: true
            own_diverges: true
            repair_time:
              nanos: 0
              secs: 5
            replica_reads: false
          shell:
            directory: /srv/shop
            env:
              API_TOKEN: example-1
            script:
              file: workloads.yaml
              invariants: []
              setup: []
              transactions:
              - name: read
                parameters: []
                steps:
                - sql:
                    line: 7
                    text: get $KEY
                weight: 1
              - name: write
                parameters: []
                steps:
                - sql:
                    line: 7
                    text: put $KEY $VALUE
                weight: 1
        failover_allowance: 5s
        name: shell
        operations:
        - read
        - write
        - replica-read
        set: []
        settings:
          lease: "5"
          read: strong
        types:
        - register
        warm_up: 1s
        workload:
          checks:
          - linearizable
          - convergent
          - available
          - durable
          clients: 2
          data_type: register
          keys: 3
          name: ""
          operations:
            read: 5
            write: 3
          phases: []
          rate: 5.0
          timeout: 3s
          writes_per_key: 4294967295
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
