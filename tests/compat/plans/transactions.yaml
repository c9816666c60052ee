request:
  workload: findings/postgres-standbys
  target: etcd
  set: []
  seed: 1
  time: null
seed: 1
workload:
  name: postgres-standbys
  data_type: list-append
  operations:
    txn: 1
  keys: 6
  writes_per_key: 16
  transaction:
    length:
    - 6
    - 6
    reads_percent: 50
    appends_alone: true
  clients: 10
  rate: null
  timeout: 1s
  phases:
  - healthy:
      length: 20s
  - settle:
      limit: 5s
  checks:
  - isolation snapshot-isolation
  - durable
target:
  name: etcd
  driver: http
  driver_config:
    $splitbrain:
      about: >-
        Raft key-value store, through its JSON gateway; linearizable or serializable
        reads
      config:
        deviations:
        - label: pre-vote
          value: "true"
          vendor: false before 3.5
        record:
          clients:
          - read
        remedies:
        - behaviour: etcd documents that serializable reads can be stale
          effect: prevents
          from:
          - serializable
          price: a member without a quorum serves no reads
          setting: read
          source: https://etcd.io/docs/v3.5/learning/api_guarantees/
          symptom: stale-reads
          to: linearizable
      decisions:
        awaits_evidence: true
        changes:
        - kind: setting
          message: "`isolation=repeatable-read` is not applied: this target has no such setting"
        - kind: setting
          message: "`replication=remote-apply` is not applied: this target has no such setting"
        - kind: setting
          message: "`waits=half` is not applied: this target has no such setting"
        - kind: setting
          message: "`read=own` is not applied: this target has only linearizable, serializable"
        expects_leader: true
        tracks_loss: true
        watches_replicas: true
      load:
        policy: kept
      traits:
        private_tmp: true
    cas:
      body:
        compare:
        - key: "{key|base64}"
          result: EQUAL
          target: VALUE
          value: "{expected|base64}"
        success:
        - requestPut:
            key: "{key|base64}"
            value: "{new|base64}"
      method: POST
      mismatch:
        absent: /succeeded
        present: /header
      ok:
        equals: true
        pointer: /succeeded
      url: http://{address}/v3/kv/txn
    delete:
      body:
        key: "{key|base64}"
        range_end: "{key '.'|base64}"
      method: POST
      ok:
        present: /header
      url: http://{address}/v3/kv/deleterange
    members: etcd
    port: 2379
    primary:
      body: {}
      equal:
      - /leader
      - /header/member_id
      method: POST
      url: http://{address}/v3/maintenance/status
    read:
      body:
        key: "{key|base64}"
        serializable: "{serializable}"
      method: POST
      missing:
        absent: /kvs
        present: /header
      url: http://{address}/v3/kv/range
      value:
        decode: base64
        pointer: /kvs/0/value
    replica-read:
      body:
        key: "{key|base64}"
        serializable: true
      method: POST
      missing:
        absent: /kvs
        present: /header
      url: http://{address}/v3/kv/range
      value:
        decode: base64
        pointer: /kvs/0/value
    session:
      body:
        TTL: "{lease}"
      close:
        body:
          ID: "{session}"
        method: POST
        url: http://{address}/v3/lease/revoke
      ended:
        contains: lease not found
      method: POST
      renew:
        body:
          ID: "{session}"
        every: 500ms
        method: POST
        url: http://{address}/v3/lease/keepalive
      take:
        session: /ID
      url: http://{address}/v3/lease/grant
    token:
      body:
        name: "{user}"
        password: "{password}"
      expired:
      - 401
      - contains: revision of auth store is old
      - contains: invalid auth token
      method: POST
      send:
        Authorization: "{token}"
        Sec-WebSocket-Protocol: Bearer, {token}
      take: /token
      url: http://{address}/v3/auth/authenticate
    transaction:
      body:
        compare: "{same}"
        success: "{put}"
      method: POST
      mismatch:
        absent: /succeeded
        present: /header
      ok:
        equals: true
        pointer: /succeeded
      put:
        requestPut:
          key: "{key|base64}"
          value: "{value|base64}"
      read:
        body:
          key: "{key|base64}"
        method: POST
        missing:
          absent: /kvs
          present: /header
        take:
          revision: /kvs/0/mod_revision
        url: http://{address}/v3/kv/range
        value:
          decode: base64
          pointer: /kvs/0/value
      same:
        key: "{key|base64}"
        mod_revision: "{revision}"
        result: EQUAL
        target: MOD
      url: http://{address}/v3/kv/txn
    types:
      ids:
        generate:
          body:
            key: "{key|base64}"
          method: POST
          url: http://{address}/v3/kv/put
          value:
            pointer: /header/revision
      lock:
        acquire:
          body:
            lease: "{session}"
            name: "{key|base64}"
          method: POST
          patience: 200ms
          take:
            held: /key
          url: http://{address}/v3/lock/lock
          value:
            pointer: /header/revision
        release:
          body:
            key: "{held}"
          method: POST
          ok:
            present: /header
          url: http://{address}/v3/lock/unlock
      names:
        claim:
          body:
            compare:
            - create_revision: 0
              key: "{value|base64}"
              result: EQUAL
              target: CREATE
            success:
            - requestPut:
                key: "{value|base64}"
          method: POST
          mismatch:
            absent: /succeeded
            present: /header
          ok:
            equals: true
            pointer: /succeeded
          url: http://{address}/v3/kv/txn
      set:
        add:
          body:
            key: "{key '-' value|base64}"
            value: "{value|base64}"
          method: POST
          ok:
            present: /header
          url: http://{address}/v3/kv/put
        read:
          body:
            key: "{key '-'|base64}"
            range_end: "{key '.'|base64}"
            serializable: "{serializable}"
          method: POST
          missing:
            absent: /kvs
            present: /header
          url: http://{address}/v3/kv/range
          value:
            decode: base64
            each: /value
            pointer: /kvs
        remove:
          body:
            key: "{key '-' value|base64}"
          method: POST
          ok:
            present: /header
          url: http://{address}/v3/kv/deleterange
        replica-read:
          body:
            key: "{key '-'|base64}"
            range_end: "{key '.'|base64}"
            serializable: true
          method: POST
          missing:
            absent: /kvs
            present: /header
          url: http://{address}/v3/kv/range
          value:
            decode: base64
            each: /value
            pointer: /kvs
    variables:
      serializable:
        from: read
        map:
          linearizable: false
          serializable: true
    version:
      method: GET
      pointer: /etcdserver
      url: http://{address}/version
    watch:
      subscribe:
        create:
          create_request:
            key: "{key '/'|base64}"
            range_end: "{key '0'|base64}"
            start_revision: "{from}"
        messages:
          compacted: /result/compact_revision
          created:
            absent: /result/canceled
            present: /result/created
          events:
            deleted:
              equals: DELETE
              pointer: /type
            key:
              decode: base64
              pointer: /kv/key
            pointer: /result/events
            revision: /kv/mod_revision
            value:
              decode: base64
              pointer: /kv/value
          progress:
            absent:
            - /result/created
            - /result/canceled
            present: /result/header/revision
          revision: /result/header/revision
        request-progress:
          progress_request: {}
        url: http://{address}/v3/watch
      write:
        body:
          success: "{changes}"
        delete:
          requestDeleteRange:
            key: "{key|base64}"
        deleted:
          present: /response_delete_range/deleted
        method: POST
        ok:
          equals: true
          pointer: /succeeded
        put:
          requestPut:
            key: "{key|base64}"
            value: "{value|base64}"
        results: /responses
        revision: /header/revision
        url: http://{address}/v3/kv/txn
    write:
      body:
        key: "{key|base64}"
        value: "{value|base64}"
      method: POST
      ok:
        present: /header
      url: http://{address}/v3/kv/put
  nodes:
  - name: n1
    ip: "10.77.0.1"
    port: null
    site:
      sandbox:
        start: |
          exec etcd --name n1 --data-dir {data}/etcd --listen-peer-urls http://10.77.0.1:2380 --initial-advertise-peer-urls http://10.77.0.1:2380 --listen-client-urls http://10.77.0.1:2379,http://127.0.0.1:2379 --advertise-client-urls http://10.77.0.1:2379 --initial-cluster ${MEMBERS:-n1=http://10.77.0.1:2380,n2=http://10.77.0.2:2380,n3=http://10.77.0.3:2380} --initial-cluster-state ${STATE:-new} --heartbeat-interval 100 --election-timeout 1000 --pre-vote=true --log-outputs stderr --logger zap
        errors:
        - "^panic: "
        - "^fatal error: "
        environment: {}
        files: {}
        ready:
          probe:
            http: http://10.77.0.1:2379/health
          contains: "\"health\":\"true\""
          within: 30s
  - name: n2
    ip: "10.77.0.2"
    port: null
    site:
      sandbox:
        start: |
          exec etcd --name n2 --data-dir {data}/etcd --listen-peer-urls http://10.77.0.2:2380 --initial-advertise-peer-urls http://10.77.0.2:2380 --listen-client-urls http://10.77.0.2:2379,http://127.0.0.1:2379 --advertise-client-urls http://10.77.0.2:2379 --initial-cluster ${MEMBERS:-n1=http://10.77.0.1:2380,n2=http://10.77.0.2:2380,n3=http://10.77.0.3:2380} --initial-cluster-state ${STATE:-new} --heartbeat-interval 100 --election-timeout 1000 --pre-vote=true --log-outputs stderr --logger zap
        errors:
        - "^panic: "
        - "^fatal error: "
        environment: {}
        files: {}
        ready:
          probe:
            http: http://10.77.0.2:2379/health
          contains: "\"health\":\"true\""
          within: 30s
  - name: n3
    ip: "10.77.0.3"
    port: null
    site:
      sandbox:
        start: |
          exec etcd --name n3 --data-dir {data}/etcd --listen-peer-urls http://10.77.0.3:2380 --initial-advertise-peer-urls http://10.77.0.3:2380 --listen-client-urls http://10.77.0.3:2379,http://127.0.0.1:2379 --advertise-client-urls http://10.77.0.3:2379 --initial-cluster ${MEMBERS:-n1=http://10.77.0.1:2380,n2=http://10.77.0.2:2380,n3=http://10.77.0.3:2380} --initial-cluster-state ${STATE:-new} --heartbeat-interval 100 --election-timeout 1000 --pre-vote=true --log-outputs stderr --logger zap
        errors:
        - "^panic: "
        - "^fatal error: "
        environment: {}
        files: {}
        ready:
          probe:
            http: http://10.77.0.3:2379/health
          contains: "\"health\":\"true\""
          within: 30s
  clients: beside
  settings:
    election-timeout: "1000"
    learners: "0"
    lease: "10"
    "n": "3"
    pre-vote: "true"
    read: linearizable
    snapshot-count: default
    timers: short
  operations:
  - read
  - write
  - cas
  - delete
  types:
  - ids
  - lock
  - names
  - set
  - list-append
  - rw-register
  - bank
  - watch
  version: |
    etcd --version | sed 's/^etcd Version: //; q'
  prepare: null
  failover_allowance: 4s
  warm_up: 1s
  sysctl:
    net.ipv4.tcp_retries2: "4"
    net.ipv4.tcp_syn_retries: "1"
  needs:
  - program: etcd
    from:
      debian: etcd-server
