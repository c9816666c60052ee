request:
  workload: g-set
  target: maelstrom --node /bin/cat
  set: []
  seed: 1
  time: null
seed: 1
workload:
  name: g-set
  data_type: set
  promise: >-
    every acknowledged element reaches every node, and none is duplicated or
    invented
  operations:
    read: 5
    add: 4
    re-add: 1
  keys: 1
  writes_per_key: null
  clients: 2
  rate: 10.0
  timeout: 5s
  phases:
  - healthy:
      length: 3s
  - faults:
      partitions:
      - isolate-one
      drawn:
      - - n2
      length: 5s
      most: 5s
  - healthy:
      length: 3s
  - faults:
      partitions:
      - halves-random
      drawn:
      - - n2
        - n3
      length: 5s
      most: 5s
  - settle:
      limit: 15s
  checks:
  - set-full
  - convergent
target:
  name: cat
  driver: maelstrom
  driver_config:
    $splitbrain:
      decisions:
        awaits_evidence: true
        tracks_loss: true
        watches_replicas: true
      load:
        policy: up-to
      replication:
        replica_reads: false
      traits:
        private_tmp: true
  nodes:
  - name: n1
    ip: "10.77.0.1"
    port: null
    site:
      sandbox:
        start: |
          exec {self} maelstrom node --index 1 --addresses 10.77.0.1,10.77.0.2,10.77.0.3 --first-id n1 --workload g-set --topology grid -- /bin/cat
        errors:
        - "[splitbrain] invalid output"
        - "[splitbrain] message backlog"
        environment: {}
        files: {}
        ready: null
  - name: n2
    ip: "10.77.0.2"
    port: null
    site:
      sandbox:
        start: |
          exec {self} maelstrom node --index 2 --addresses 10.77.0.1,10.77.0.2,10.77.0.3 --first-id n1 --workload g-set --topology grid -- /bin/cat
        errors:
        - "[splitbrain] invalid output"
        - "[splitbrain] message backlog"
        environment: {}
        files: {}
        ready: null
  - name: n3
    ip: "10.77.0.3"
    port: null
    site:
      sandbox:
        start: |
          exec {self} maelstrom node --index 3 --addresses 10.77.0.1,10.77.0.2,10.77.0.3 --first-id n1 --workload g-set --topology grid -- /bin/cat
        errors:
        - "[splitbrain] invalid output"
        - "[splitbrain] message backlog"
        environment: {}
        files: {}
        ready: null
  clients: beside
  settings:
    episode: all
    first-id: n1
    isolation: strict-serializable
    keeps-data: "false"
    "n": "3"
    nemesis: partition
    program: /bin/cat
    topology: grid
    workload: g-set
  operations: []
  types:
  - set
  - grow-only-set
  - keyless-set
  version: null
  prepare: "{self} maelstrom services &"
  failover_allowance: 5s
  warm_up: 0s
  sysctl: {}
  needs: []
