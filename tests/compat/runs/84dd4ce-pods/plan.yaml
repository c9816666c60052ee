request:
  workload: pods.yaml
  target: etcd --kube statefulset/etcd --context admin --namespace test --allow-delete
  set: []
  seed: 7
  time: null
seed: 7
workload:
  name: pods
  data_type: register
  operations:
    read: 2
    write: 1
    cas: 1
  keys: 3
  writes_per_key: null
  clients: 1
  rate: 10.0
  timeout: 1s
  phases:
  - healthy:
      length: 2s
  - faults:
      partitions:
      - isolate-replica
      drawn:
      - - etcd-0
        - etcd-2
      length: 4s
      most: 4s
  - healthy:
      length: 4s
  - faults:
      partitions: []
      nodes:
      - fault: delete-pod
        nodes: replica
        drawn:
        - etcd-1
        - etcd-2
        - etcd-0
      length: 3s
      most: 3s
  - healthy:
      length: 5s
  - settle:
      limit: 15s
  checks:
  - linearizable
  - convergent
target:
  name: etcd
  driver: http
  driver_config:
    $splitbrain:
      decisions:
        awaits_evidence: true
        watches_replicas: true
      errors:
        is_inherited: true
        patterns:
        - "^panic: "
        - "^fatal error: "
      load:
        policy: kept
      services:
        api-server:
          api_server:
            cluster:
              context: admin
              server: https://172.18.0.2:6443
            endpoints:
            - 10.96.0.1:443
            - 172.18.0.2:6443
            is_context_named: true
          role: api-server
        etcd-0:
          pod:
            agent_image: splitbrain-agent:1
            cluster:
              context: admin
              server: https://172.18.0.2:6443
            container: server
            name: etcd-0
            namespace: test
            restarts: true
            selector: null
            undeletable: null
          role: database
          service:
            aliases:
            - etcd-0
            - etcd-0.peers.test
            - etcd-0.peers.test.svc
            - etcd-0.peers.test.svc.cluster.local
            - etcd-0.peers
            name: etcd
            replica: 0
        etcd-1:
          pod:
            agent_image: splitbrain-agent:1
            cluster:
              context: admin
              server: https://172.18.0.2:6443
            container: server
            name: etcd-1
            namespace: test
            restarts: true
            selector: null
            undeletable: null
          role: database
          service:
            aliases:
            - etcd-1
            - etcd-1.peers.test
            - etcd-1.peers.test.svc
            - etcd-1.peers.test.svc.cluster.local
            - etcd-1.peers
            name: etcd
            replica: 1
        etcd-2:
          pod:
            agent_image: splitbrain-agent:1
            cluster:
              context: admin
              server: https://172.18.0.2:6443
            container: server
            name: etcd-2
            namespace: test
            restarts: true
            selector: null
            undeletable: null
          role: database
          service:
            aliases:
            - etcd-2
            - etcd-2.peers.test
            - etcd-2.peers.test.svc
            - etcd-2.peers.test.svc.cluster.local
            - etcd-2.peers
            name: etcd
            replica: 2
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
  - name: etcd-0
    ip: "10.244.0.2"
    port: 2379
    site:
      namespace:
        process: 0
  - name: etcd-1
    ip: "10.244.0.3"
    port: 2379
    site:
      namespace:
        process: 0
  - name: etcd-2
    ip: "10.244.0.4"
    port: 2379
    site:
      namespace:
        process: 0
  - name: api-server
    ip: "10.96.0.1"
    port: 443
    site:
      namespace:
        process: 0
  clients: outside
  settings:
    lease: "10"
    read: linearizable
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
  version: null
  prepare: null
  failover_allowance: 4s
  warm_up: 1s
  sysctl: {}
  needs: []
