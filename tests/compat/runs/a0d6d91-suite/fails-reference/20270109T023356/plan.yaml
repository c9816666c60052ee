request:
  workload: fails.yaml
  target: reference
  set:
  - mode=primary-async
  seed: 1
  time: null
seed: 1
workload:
  name: fails
  data_type: register
  operations:
    read: 1
    write: 1
  keys: 2
  writes_per_key: null
  clients: 1
  rate: 10.0
  timeout: 1s
  phases:
  - healthy:
      length: 1s
  - faults:
      partitions:
      - isolate-node: n3
      length: 2s
      most: 2s
  - healthy:
      length: 1s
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
        changes:
        - kind: field
          message: "`settle: 10s` is added for the final reads"
        expects_leader: true
        phase_lines:
        - key: healthy
          position: "8:10"
          role: baseline
          value: 1s
        - key: for
          position: "8"
          role: cap-partition
          value: 2s
        - key: healthy
          position: 8:64
          role: after-faults
          value: 1s
        watches_replicas: true
      load:
        policy: kept
      traits:
        failover: false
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
          exec {self} reference-node --node n1 --peers n1=10.77.0.1:8000,n2=10.77.0.2:8000,n3=10.77.0.3:8000 --data {data} --mode primary-async --bug none --read-quorum 2 --write-quorum 2 --find-by address --log quiet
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
          exec {self} reference-node --node n2 --peers n1=10.77.0.1:8000,n2=10.77.0.2:8000,n3=10.77.0.3:8000 --data {data} --mode primary-async --bug none --read-quorum 2 --write-quorum 2 --find-by address --log quiet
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
          exec {self} reference-node --node n3 --peers n1=10.77.0.1:8000,n2=10.77.0.2:8000,n3=10.77.0.3:8000 --data {data} --mode primary-async --bug none --read-quorum 2 --write-quorum 2 --find-by address --log quiet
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
    mode: primary-async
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
