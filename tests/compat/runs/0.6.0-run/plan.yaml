format: 2
request:
  workload: faults.yaml
  target: reference
  set: []
  seed: 1
seed: 1
workload:
  name: faults
  data_type: register
  operations:
    read: 1
    write: 1
  keys: 2
  writes_per_key: null
  hold: 30ms
  clients: 1
  rate: 15.0
  load:
    policy: kept
  timeout: 1s
  phases:
  - healthy:
      length: 2s
  - faults:
      faults:
      - fault: partition
        target:
          links:
            isolate-node: n3
      length: 3s
      most: 3s
  - faults:
      faults:
      - fault: power-cut
        target:
          nodes:
            nodes:
            - n2
        drawn:
        - n3
        - n1
        - n2
      length: 500ms
      most: 500ms
  - healthy:
      length: 2s
  - settle:
      limit: 10s
  checks:
  - linearizable
  crash_states: 3s
target:
  name: reference
  about: built-in replicated store with many replication modes and seeded bugs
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
  config:
    remedies:
    - symptom: lost-writes
      when:
        bug:
        - none
      behaviour: This design lets a replaced primary acknowledge writes
      source: targets/reference/README.md#modes
      setting: mode
      from:
      - failover-async
      to: majority
      effect: prevents
      price: a minority accepts no writes
    - symptom: conflicts
      when:
        bug:
        - none
      behaviour: This design keeps only one of two conflicting writes
      source: targets/reference/README.md#modes
      setting: mode
      from:
      - gossip-lww
      - crdt
      - causal
      - session
      to: majority
      effect: prevents
      price: a minority accepts no writes
    - symptom: stale-reads
      when:
        bug:
        - none
      behaviour: This design serves reads from the local replica
      source: targets/reference/README.md#modes
      setting: mode
      from:
      - majority-local-reads
      - primary-async
      - failover-async
      - gossip-lww
      - crdt
      - siblings
      - causal
      - session
      to: majority
      effect: prevents
      price: a minority serves no reads
    - symptom: stale-reads
      when:
        bug:
        - none
      behaviour: >-
        A read can miss a write unless R + W > N, and even then an unfinished one,
        since there is no read repair
      source: targets/reference/README.md#modes
      setting: mode
      from:
      - quorum
      to: abd
      effect: prevents
      price: each read writes its result back to a majority
  failover_allowance: 3s
  traits:
    private_tmp: true
  warm_up: 1s
  sysctl: {}
  needs: []
decisions:
  advisory_convergent: true
  phase_lines:
  - role: baseline
    position: "7"
    key: healthy
    value: 2s
  - role: cap-partition
    position: "8"
    key: for
    value: 3s
  - role: other-fault
    position: "9"
    key: for
    value: 500ms
  - role: after-faults
    position: "10"
    key: healthy
    value: 2s
  watches_replicas: true
  awaits_evidence: true
  covers_whole_run: true
  tracks_loss: true
  expects_leader: true
