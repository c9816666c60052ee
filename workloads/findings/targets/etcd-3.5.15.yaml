# yaml-language-server: $schema=../../../targets/schema.json
# etcd before and after a bug fix. See ../etcd-watch-compaction.yaml.
driver: http
about: single etcd 3.5 node, before and after the fix for a watch that loses a delete event
nodes: 1
operations: [read]
settings:
  version: ["3.5.15", "3.5.16"]
needs:
  - program: etcd-3.5.15
    go:
      module: go.etcd.io/etcd/server/v3
      version: v3.5.15
      checksum: "h1:x35jrWnZgsRwMsFsUJIUdT1bvzIz1B+29HjMfRYVN/E="
  - program: etcd-3.5.16
    go:
      module: go.etcd.io/etcd/server/v3
      version: v3.5.16
      checksum: "h1:d0/SAdJ3vVsZvF8IFVb1k8zqMZ+heGcNfft71ul9GWE="
  - { program: etcdctl, debian: etcd-client, for: admin }
start: >
  exec etcd-{version} --name {node} --data-dir {data}/etcd
  --listen-peer-urls http://{ip}:2380 --initial-advertise-peer-urls http://{ip}:2380
  --listen-client-http-urls http://{ip}:2379
  --listen-client-urls http://{ip}:2381 --advertise-client-urls http://{ip}:2381
  --initial-cluster {node}=http://{ip}:2380 --log-outputs stderr
errors: ["panic: ", "fatal error: "]
admin:
  compact: >
    revision=$(etcdctl --endpoints {ip}:2381 endpoint status -w fields | sed -n 's/^"Revision" : //p') &&
    etcdctl --endpoints {ip}:2381 compaction --physical "$revision"
ready: { http: "http://{ip}:2379/health", contains: '"health":"true"', within: 30s }

http:
  port: 2379

  read:
    method: POST
    url: http://{address}/v3/kv/range
    body: { key: "{key|base64}" }
    value: { pointer: /kvs/0/value, decode: base64 }
    missing: { present: /header, absent: /kvs }

  watch:
    write:
      put: { requestPut: { key: "{key|base64}", value: "{value|base64}" } }
      delete: { requestDeleteRange: { key: "{key|base64}" } }
      method: POST
      url: http://{address}/v3/kv/txn
      body: { success: "{changes}" }
      ok: { pointer: /succeeded, equals: true }
      revision: /header/revision
      results: /responses
      deleted: { present: /response_delete_range/deleted }
    subscribe:
      url: http://{address}/v3/watch
      create:
        create_request:
          { key: "{key '/'|base64}", range_end: "{key '0'|base64}", start_revision: "{from}" }
      # etcd ignores an empty message. Both releases also have the bug of ../etcd-watch-future.yaml,
      # which a progress request would show.
      request-progress: {}
      messages:
        created: { present: /result/created, absent: /result/canceled }
        progress: { present: /result/header/revision, absent: [/result/created, /result/canceled] }
        revision: /result/header/revision
        compacted: /result/compact_revision
        events:
          pointer: /result/events
          revision: /kv/mod_revision
          key: { pointer: /kv/key, decode: base64 }
          value: { pointer: /kv/value, decode: base64 }
          deleted: { pointer: /type, equals: DELETE }
