request:
  workload: cut.yaml
  target: >-
    redis-sentinel --attach 127.0.0.1:6379,127.0.0.1:6380,127.0.0.1:6381
    --supporting sentinel=127.0.0.1:26379,127.0.0.1:26380,127.0.0.1:26381
  set: []
  seed: null
  time: null
seed: 2189370483
workload:
  name: cut
  data_type: register
  operations:
    read: 1
    write: 1
  keys: 10
  writes_per_key: 4294967295
  clients: 1
  rate: 5.0
  timeout: 1s
  phases:
  - healthy:
      length: 2s
  - faults:
      partitions:
      - isolate-node: n2
      length: 4s
      most: 4s
  - healthy:
      length: 3s
  - settle:
      limit: 20s
  checks:
  - durable
target:
  name: redis-sentinel
  driver: redis-sentinel
  driver_config:
    $splitbrain:
      decisions:
        awaits_evidence: true
        watches_replicas: true
      load:
        policy: kept
      replication:
        repair_time:
          nanos: 0
          secs: 15
      services:
        n1:
          role: database
          roles:
            clients: true
            data: true
            votes: false
        n2:
          role: database
          roles:
            clients: true
            data: true
            votes: false
        n3:
          role: database
          roles:
            clients: true
            data: true
            votes: false
        sentinel-1:
          role: supporting
          roles:
            clients: false
            data: false
            votes: true
          service:
            is_sentinel: true
            name: sentinel
            ports:
            - 26379
            replica: 1
        sentinel-2:
          role: supporting
          roles:
            clients: false
            data: false
            votes: true
          service:
            is_sentinel: true
            name: sentinel
            ports:
            - 26380
            replica: 2
        sentinel-3:
          role: supporting
          roles:
            clients: false
            data: false
            votes: true
          service:
            is_sentinel: true
            name: sentinel
            ports:
            - 26381
            replica: 3
  nodes:
  - name: n1
    ip: "127.0.0.1"
    port: 6379
    site:
      local:
        process: null
  - name: n2
    ip: "127.0.0.1"
    port: 6380
    site:
      local:
        process: null
  - name: n3
    ip: "127.0.0.1"
    port: 6381
    site:
      local:
        process: null
  - name: sentinel-1
    ip: "127.0.0.1"
    port: 26379
    site:
      local:
        process: null
  - name: sentinel-2
    ip: "127.0.0.1"
    port: 26380
    site:
      local:
        process: null
  - name: sentinel-3
    ip: "127.0.0.1"
    port: 26381
    site:
      local:
        process: null
  clients: outside
  settings:
    read: primary
    wait: "0"
  operations:
  - read
  - write
  - cas
  - delete
  version: null
  prepare: null
  failover_allowance: 6s
  warm_up: 1s
  sysctl: {}
  needs: []
