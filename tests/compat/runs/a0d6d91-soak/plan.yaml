request:
  workload: passes.yaml
  target: reference
  set:
  - mode=single
  seed: 1
  time: null
seed: 1
workload:
  name: passes
  data_type: register
  operations:
    read: 1
    write: 1
  keys: 2
  writes_per_key: null
  clients: 2
  rate: 10.0
  timeout: 1s
  phases:
  - healthy:
      length: 2s
  - faults:
      partitions: []
      nodes:
      - fault: pause
        nodes:
          nodes:
          - n1
        drawn:
        - n1
      length: 500ms
      most: 500ms
  - healthy:
      length: 1s
  - settle:
      limit: 5s
  checks:
  - linearizable
  - durable
target:
  name: reference
  driver: reference-store
  driver_config:
    $splitbrain:
      about: built-in replicated store with many replication modes and seeded bugs
      decisions:
        awaits_evidence: true
        expects_leader: true
        phase_lines:
        - key: healthy
          position: "8:10"
          role: baseline
          value: 2s
        - key: for
          position: "8"
          role: other-fault
          value: 500ms
        - key: healthy
          position: "8:50"
          role: after-faults
          value: 1s
        - key: settle
          position: "8"
          role: settle
          value: 5s
        soak:
          length: 8s
          round: 5m
        tracks_loss: true
        watches_replicas: true
      load:
        policy: kept
      load_flags:
        concurrency: null
        rate: null
        routing: null
        soak: 8s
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
          exec {self} reference-node --node n1 --peers n1=10.77.0.1:8000 --data {data} --mode single --bug none --read-quorum 2 --write-quorum 2 --find-by address --log quiet
        errors:
        - panicked at
        environment: {}
        files: {}
        ready:
          probe:
            http: http://10.77.0.1:8000/status
          contains: "\"ready\":true"
          within: 30s
  clients: beside
  settings:
    bug: none
    find-by: address
    log: quiet
    mode: single
    "n": "3"
    r: "2"
    w: "2"
  operations:
  - read
  - write
  - cas
  - replica-read
  - delete
  version: null
  prepare: null
  failover_allowance: 3s
  warm_up: 1s
  sysctl: {}
  needs: []
