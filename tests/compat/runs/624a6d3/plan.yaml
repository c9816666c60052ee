request:
  workload: extras.yaml
  target: store.yaml
  set: []
  seed: 5
  time: null
seed: 5
workload:
  name: extras
  data_type: register
  operations:
    read: 1
    write: 1
  keys: 1
  writes_per_key: null
  clients: 1
  rate: 100.0
  timeout: 1s
  phases:
  - healthy:
      length: 1s
  - faults:
      partitions: []
      nodes:
      - fault: kill
        nodes:
          nodes:
          - n3
        options:
          until:
            event: new-leader
      length: 5s
      most: 5s
  - healthy:
      length: 1s
  - settle:
      limit: 3s
  checks:
  - linearizable
  - convergent
  - durable
target:
  name: store
  driver: redis
  driver_config:
    $splitbrain:
      fail_fast: true
      await_recovery: true
      command:
        program: sh
        arguments:
        - -c
        - echo 'a b'
        timeout: 30s
      data:
        value_size: 1024
        preload:
          keys: 10
          value_size: null
  nodes:
  - name: n1
    ip: "10.77.0.1"
    port: null
    site:
      sandbox:
        start: exec store
        environment: {}
        files: {}
  - name: n2
    ip: "10.77.0.2"
    port: null
    site:
      sandbox:
        start: exec store
        environment: {}
        files: {}
  - name: n3
    ip: "10.77.0.3"
    port: null
    site:
      sandbox:
        start: exec store
        environment: {}
        files: {}
  clients: beside
  settings: {}
  operations:
  - read
  - write
  - replica-read
  version: null
  prepare: null
  failover_allowance: 1s
  warm_up: 1s
  sysctl: {}
  needs: []
