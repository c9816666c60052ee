request:
  workload: several.yaml
  target: reference
  set: []
  seed: null
  time: null
seed: 956858346
workload:
  name: several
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
      - fault: pause
        nodes: one
        drawn:
        - n3
        - n2
        - n1
      length: 1s
      most: 1s
  - healthy:
      length: 2s
  - settle:
      limit: 10s
  checks:
  - linearizable
target:
  name: reference
  driver: reference-store
  driver_config:
    $splitbrain:
      about: built-in replicated store with many replication modes and seeded bugs
      decisions:
        awaits_evidence: true
        watches_replicas: true
      load:
        policy: kept
      traits:
        private_tmp: true
      workloads:
      - extras:
          decisions:
            awaits_evidence: true
            watches_replicas: true
          load:
            policy: kept
          traits:
            private_tmp: true
        failover_allowance: 3s
        name: registers
        operations:
        - read
        - write
        - cas
        - replica-read
        - delete
        set: []
        settings:
          bug: none
          find-by: address
          log: quiet
          mode: majority
          "n": "3"
          r: "2"
          w: "2"
        types:
        - watch
        warm_up: 1s
        workload:
          checks:
          - linearizable
          clients: 1
          data_type: register
          keys: 10
          name: ""
          operations:
            cas: 2
            read: 5
            write: 3
          phases: []
          rate: 10.0
          timeout: 1s
          writes_per_key: 4294967295
      - extras:
          decisions:
            awaits_evidence: true
            watches_replicas: true
          load:
            policy: kept
          traits:
            private_tmp: true
        failover_allowance: 3s
        name: counters
        operations:
        - read
        - write
        - cas
        - replica-read
        - delete
        set: []
        settings:
          bug: none
          find-by: address
          log: quiet
          mode: majority
          "n": "3"
          r: "2"
          w: "2"
        types:
        - watch
        warm_up: 1s
        workload:
          checks:
          - linearizable
          - convergent
          - durable
          clients: 1
          data_type: counter
          keys: 10
          name: ""
          operations:
            add: 1
            read: 1
          phases: []
          rate: 10.0
          timeout: 1s
          writes_per_key: 4294967295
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
