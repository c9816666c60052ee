request:
  workload: mixed.yaml
  target: reference
  set: []
  seed: 5
  time: null
seed: 5
workload:
  name: mixed
  data_type: register
  operations:
    read: 5
    write: 3
    cas: 2
  keys: 10
  writes_per_key: null
  clients: 1
  rate: 10.0
  timeout: 1s
  phases:
  - healthy:
      length: 1s
  - faults:
      partitions:
      - isolate-replica
      drawn:
      - - n1
        - n2
      nodes:
      - fault: pause
        nodes: one
        drawn:
        - n3
        - n2
        - n1
        from: 500ms
        lasts: 500ms
      length: 2s
      most: 2s
  - faults:
      partitions:
      - halves-random
      drawn:
      - - n3
        - n2
      length: 1s
      most: 1s
  - settle:
      limit: 3s
  checks:
  - linearizable
  - convergent
target:
  name: reference
  driver: reference-store
  driver_config:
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
  version: null
  prepare: null
  failover_allowance: 3s
  warm_up: 1s
  sysctl: {}
  needs: []
