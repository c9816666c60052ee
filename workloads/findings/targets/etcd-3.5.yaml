# yaml-language-server: $schema=../../../targets/schema.json
# etcd before and after a bug fix. See ../etcd-power-cut.yaml.
driver: http
about: single etcd 3.5 node, before and after the fix for acknowledging writes before fsync
nodes: 1
operations: [read, write, cas]
max-value-size: 700KiB
settings:
  version: ["3.5.4", "3.5.5"]
needs:
  - program: etcd-3.5.4
    go:
      module: go.etcd.io/etcd/server/v3
      version: v3.5.4
      checksum: "h1:CMAZd0g8Bn5NRhynW6pKhc4FRg41/0QYy3d7aNm9874="
  - program: etcd-3.5.5
    go:
      module: go.etcd.io/etcd/server/v3
      version: v3.5.5
      checksum: "h1:jNjYm/9s+f9A9r6+SC4RvNaz6AqixpOvhrFdT0PvIj0="
  - { program: etcdctl, debian: etcd-client, for: admin }
start: >
  exec etcd-{version} --name {node} --data-dir {data}/etcd
  --listen-peer-urls http://{ip}:2380 --initial-advertise-peer-urls http://{ip}:2380
  --listen-client-urls http://{ip}:2379 --advertise-client-urls http://{ip}:2379
  --initial-cluster {node}=http://{ip}:2380 --log-outputs stderr
errors: ["panic: ", "fatal error: "]
admin:
  snapshot: etcdctl --endpoints {ip}:2379 snapshot save {data}/backup.db && rm {data}/backup.db
  compact: >
    revision=$(etcdctl --endpoints {ip}:2379 endpoint status -w fields | sed -n 's/^"Revision" : //p') &&
    etcdctl --endpoints {ip}:2379 compaction --physical "$revision"
  defragment: etcdctl --endpoints {ip}:2379 --command-timeout 50s defrag
ready: { http: "http://{ip}:2379/health", contains: '"health":"true"', within: 30s }

http:
  port: 2379

  read:
    method: POST
    url: http://{address}/v3/kv/range
    body: { key: "{key|base64}" }
    value: { pointer: /kvs/0/value, decode: base64 }
    missing: { present: /header, absent: /kvs }

  write:
    method: POST
    url: http://{address}/v3/kv/put
    body: { key: "{key|base64}", value: "{value|base64}" }
    ok: { present: /header }

  cas:
    method: POST
    url: http://{address}/v3/kv/txn
    body:
      compare:
        - { key: "{key|base64}", target: VALUE, result: EQUAL, value: "{expected|base64}" }
      success:
        - { requestPut: { key: "{key|base64}", value: "{new|base64}" } }
    ok: { pointer: /succeeded, equals: true }
    mismatch: { present: /header, absent: /succeeded }
