request:
  workload: faults.yaml
  target: reference
  set: []
  seed: 1
  time: null
seed: 1
workload:
  name: faults
  data_type: register
  operations:
    read: 1
    write: 1
  keys: 2
  writes_per_key: null
  clients: 1
  rate: 15.0
  timeout: 1s
  phases:
  - healthy:
      length: 2s
  - faults:
      partitions:
      - isolate-node: n3
      nodes:
      - fault: pause
        nodes:
          nodes:
          - n2
        drawn:
        - n3
        - n1
        - n2
        from: 500ms
        lasts: 300ms
      length: 2s
      most: 2s
  - healthy:
      length: 2s
  - faults:
      partitions: []
      nodes:
      - fault: kill
        nodes: primary
        drawn:
        - n2
        - n3
        - n1
      length: 1s
      most: 1s
  - healthy:
      length: 2s
  - settle:
      limit: 10s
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
          position: "8"
          role: baseline
          value: 2s
        - key: for
          position: 9:89
          role: other-fault
          value: 2s
        - key: healthy
          position: "10"
          role: between-faults
          value: 2s
        - key: for
          position: "11"
          role: other-fault
          value: 1s
        - key: healthy
          position: "12"
          role: after-faults
          value: 2s
        - key: settle
          position: "13"
          role: settle
          value: 10s
        tracks_loss: true
        watches_replicas: true
      load:
        policy: kept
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
