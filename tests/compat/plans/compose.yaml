request:
  workload: outage.yaml
  target: services.yaml
  set: []
  seed: 1
  time: null
seed: 1
workload:
  name: outage
  data_type: register
  operations:
    read: 5
    write: 3
    cas: 2
  keys: 10
  writes_per_key: null
  clients: 0
  rate: null
  timeout: 1s
  phases:
  - healthy:
      length: 2s
  - faults:
      partitions: []
      nodes:
      - fault: partition
        nodes: all
        options:
          both-ways: true
          shape:
            one-way:
              from:
              - web
              to:
              - db
      length: 5s
      most: 5s
  - faults:
      partitions: []
      nodes:
      - fault: kill
        nodes:
          nodes:
          - db
        drawn:
        - web
        - db
      length: 2s
      most: 2s
  - healthy:
      length: 3s
  checks: []
target:
  name: services
  folder: /srv/shop
  driver: none
  driver_config:
    $splitbrain:
      command:
        arguments:
        - a b
        program: pytest
        timeout: 30s
      containers:
        db:
          health:
            interval:
              nanos: 0
              secs: 1
            retries: null
            start_interval: null
            start_period: null
            test:
            - CMD
            - redis-cli
            - ping
            timeout: null
          image:
            source:
              engine: redis:7
          mounts:
          - source:
              volume: data
            target: /data
          references:
            origin:
              directory: /srv/shop
              fixed:
                COMPOSE_PROJECT_NAME: g
                PWD: /srv/shop
          shm:
            exec: false
            gid: 0
            mode: null
            size: 67108864
            uid: 0
          stop-signal: SIGINT
        migrate:
          command:
          - "true"
          image:
            source:
              engine: busybox
          references:
            origin:
              directory: /srv/shop
              fixed:
                COMPOSE_PROJECT_NAME: g
                PWD: /srv/shop
          shm:
            exec: false
            gid: 0
            mode: null
            size: 67108864
            uid: 0
        web:
          image:
            source:
              engine: nginx
          mounts:
          - options:
              tmpfs:
                exec: false
                gid: 0
                mode: null
                size: null
                uid: 0
            source: tmpfs
            target: /run
          references:
            origin:
              directory: /srv/shop
              fixed:
                COMPOSE_PROJECT_NAME: g
                PWD: /srv/shop
          shm:
            exec: false
            gid: 0
            mode: null
            size: 67108864
            uid: 0
      decisions:
        awaits_evidence: true
        phase_lines:
        - key: healthy
          position: "1:10"
          role: baseline
          value: 2s
        - key: for
          position: 1:64
          role: cap-partition
          value: 5s
        - key: for
          position: 1:87
          role: other-fault
          value: 2s
        - key: healthy
          position: 1:98
          role: after-faults
          value: 3s
        watches_replicas: true
      fail_fast: true
      load:
        policy: kept
      services:
        db:
          role: supporting
          service:
            name: db
            ports:
            - 6379
            replica: 1
        migrate:
          role: job
          service:
            name: migrate
            replica: 1
        web:
          role: supporting
          service:
            name: web
            replica: 1
      stack:
        compose-files:
        - /srv/shop/compose.yaml
        deployments:
          db:
            addresses:
              back: "172.30.0.2"
            base-address: "10.77.0.1"
            container-name: g-db-1
            host-name: db
            networks:
              back:
              - db
              - db-1
              - g-db-1
            published:
              "6379": 6379
              "6380": 6379
          migrate:
            addresses:
              back: "172.30.0.3"
            base-address: "10.77.0.3"
            container-name: g-migrate-1
            host-name: migrate
            may-be-job: true
            networks:
              back:
              - g-migrate-1
              - migrate
              - migrate-1
          web:
            addresses:
              back: "172.30.0.4"
            base-address: "10.77.0.2"
            container-name: g-web-1
            depends-on:
              db: healthy
              migrate: ready
            extra-hosts:
            - - api
              - "192.0.2.1"
            host-name: web
            may-be-job: true
            networks:
              back:
              - g-web-1
              - web
              - web-1
            restart: on-failure
            restarts-only-at-start: true
        networks:
          back:
            internal: true
            name: g_back
            subnets:
            - gateway: "172.30.0.1"
              range: 172.30.0.0/24
        warnings:
        - "`extra_hosts` names an address outside the sandbox: web"
        - "the number of restarts is not limited: web"
  nodes:
  - name: db
    ip: "172.30.0.2"
    port: 6379
    site:
      sandbox:
        start: ""
        environment:
          DB_PASSWORD: example-2
          DEBUG: "no"
          EMPTY: ""
          PORT: "6379"
        files: {}
        ready: null
  - name: web
    ip: "172.30.0.4"
    port: null
    site:
      sandbox:
        start: ""
        restart: true
        environment: {}
        files: {}
        ready: null
  - name: migrate
    ip: "172.30.0.3"
    port: null
    site:
      sandbox:
        start: ""
        environment: {}
        files: {}
        ready: null
  clients: beside
  settings: {}
  operations: []
  version: null
  prepare: null
  failover_allowance: 5s
  warm_up: 1s
  sysctl: {}
  needs: []
