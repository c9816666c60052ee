request:
  workload: restart.yaml
  target: store.yaml
  set:
  - bug=abort
  seed: 7
  time: null
seed: 7
workload:
  name: restart
  data_type: register
  operations:
    read: 1
    write: 1
  keys: 3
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
      - fault: kill
        nodes:
          nodes:
          - n1
        drawn:
        - n1
      length: 1s
      most: 1s
  - healthy:
      length: 3s
  - settle:
      limit: 3s
  checks:
  - linearizable
  - durable
target:
  name: store
  folder: /srv
  driver: http
  driver_config:
    $splitbrain:
      decisions:
        awaits_evidence: true
        watches_replicas: true
      load:
        policy: kept
    port: 8080
    read:
      method: GET
      missing: 404
      url: http://{address}/{key}
    write:
      body: "{value}"
      fail: 503
      method: PUT
      url: http://{address}/{key}
  nodes:
  - name: n1
    ip: "10.77.0.1"
    port: null
    site:
      sandbox:
        start: cd {data} && exec python3 /srv/store.py abort
        environment: {}
        files: {}
        ready: null
  clients: beside
  settings:
    bug: abort
  operations:
  - read
  - write
  - replica-read
  version: null
  prepare: null
  failover_allowance: 5s
  warm_up: 1s
  sysctl: {}
  needs: []
