request:
  workload: audit/clock-skew
  target: reference
  set: []
  seed: 1
  time: null
seed: 1
workload:
  name: clock-skew
  data_type: register
  operations:
    read: 3
    write: 1
  keys: 2
  writes_per_key: null
  clients: 3
  rate: 3.3333333333333335
  timeout: 1s
  phases:
  - healthy:
      length: 2s
  - faults:
      partitions: []
      nodes:
      - fault: clock
        nodes: replica
        options:
          jump: -1s
        drawn:
        - n3
        - n1
        - n2
      length: 3s
      most: 3s
  - healthy:
      length: 1s
  - faults:
      partitions: []
      nodes:
      - fault: clock
        nodes: primary
        options:
          jump: 1s
        drawn:
        - n2
        - n3
        - n1
      length: 3s
      most: 3s
  - healthy:
      length: 2s
  - settle:
      limit: 30s
  checks:
  - linearizable
  - convergent
  - durable
target:
  name: reference
  driver: reference-store
  driver_config:
    $splitbrain:
      about: built-in replicated store with many replication modes and seeded bugs
      await_recovery: true
      config:
        remedies:
        - behaviour: This design lets a replaced primary acknowledge writes
          effect: prevents
          from:
          - failover-async
          price: a minority accepts no writes
          setting: mode
          source: targets/reference/README.md#modes
          symptom: lost-writes
          to: majority
          when:
            bug:
            - none
        - behaviour: This design keeps only one of two conflicting writes
          effect: prevents
          from:
          - gossip-lww
          - crdt
          - causal
          - session
          price: a minority accepts no writes
          setting: mode
          source: targets/reference/README.md#modes
          symptom: conflicts
          to: majority
          when:
            bug:
            - none
        - behaviour: This design serves reads from the local replica
          effect: prevents
          from:
          - majority-local-reads
          - primary-async
          - failover-async
          - gossip-lww
          - crdt
          - siblings
          - causal
          - session
          price: a minority serves no reads
          setting: mode
          source: targets/reference/README.md#modes
          symptom: stale-reads
          to: majority
          when:
            bug:
            - none
        - behaviour: >-
            A read can miss a write unless R + W > N, and even then an unfinished one,
            since there is no read repair
          effect: prevents
          from:
          - quorum
          price: each read writes its result back to a majority
          setting: mode
          source: targets/reference/README.md#modes
          symptom: stale-reads
          to: abd
          when:
            bug:
            - none
      decisions:
        audit: true
        awaits_evidence: true
        expects_leader: true
        tracks_loss: true
        watches_replicas: true
      load:
        policy: kept
      load_flags:
        concurrency: null
        rate: "30"
        routing: null
      traits:
        private_tmp: true
    cas:
      body:
        expected: "{expected}"
        new: "{new}"
      fail:
      - 501
      - 503
      method: POST
      mismatch:
        contains: "\"mismatch\""
        status: 409
      url: http://{address}/registers/{key}/cas
    delete:
      fail:
      - 501
      - 503
      method: DELETE
      url: http://{address}/registers/{key}
    port: 8000
    primary:
      method: GET
      pointer: /primary
      url: http://{address}/status
    read:
      method: GET
      missing:
        contains: "\"missing\""
        status: 404
      url: http://{address}/registers/{key}
      value:
        pointer: /value
    replica-read:
      method: GET
      missing:
        contains: "\"missing\""
        status: 404
      url: http://{address}/replica/{key}
      value:
        pointer: /value
    write:
      body:
        value: "{value}"
      fail:
      - 501
      - 503
      method: PUT
      url: http://{address}/registers/{key}
  nodes:
  - name: n1
    ip: "10.77.0.1"
    port: null
    site:
      sandbox:
        start: |
          exec {self} reference-node --node n1 --peers n1=10.77.0.1:8000,n2=10.77.0.2:8000,n3=10.77.0.3:8000 --data {data} --mode majority --bug none --read-quorum 2 --write-quorum 2 --find-by address --log quiet
        errors:
        - panicked at
        environment: {}
        files: {}
        ready:
          probe:
            http: http://10.77.0.1:8000/status
          contains: "\"ready\":true"
          within: 30s
  - name: n2
    ip: "10.77.0.2"
    port: null
    site:
      sandbox:
        start: |
          exec {self} reference-node --node n2 --peers n1=10.77.0.1:8000,n2=10.77.0.2:8000,n3=10.77.0.3:8000 --data {data} --mode majority --bug none --read-quorum 2 --write-quorum 2 --find-by address --log quiet
        errors:
        - panicked at
        environment: {}
        files: {}
        ready:
          probe:
            http: http://10.77.0.2:8000/status
          contains: "\"ready\":true"
          within: 30s
  - name: n3
    ip: "10.77.0.3"
    port: null
    site:
      sandbox:
        start: |
          exec {self} reference-node --node n3 --peers n1=10.77.0.1:8000,n2=10.77.0.2:8000,n3=10.77.0.3:8000 --data {data} --mode majority --bug none --read-quorum 2 --write-quorum 2 --find-by address --log quiet
        errors:
        - panicked at
        environment: {}
        files: {}
        ready:
          probe:
            http: http://10.77.0.3:8000/status
          contains: "\"ready\":true"
          within: 30s
  clients: beside
  settings:
    bug: none
    find-by: address
    log: quiet
    mode: majority
    "n": "3"
    r: "2"
    w: "2"
  operations:
  - read
  - write
  - cas
  - replica-read
  - delete
  types:
  - watch
  version: null
  prepare: null
  failover_allowance: 3s
  warm_up: 1s
  sysctl: {}
  needs: []
