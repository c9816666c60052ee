# For your own service, replace `extends` with `nodes` and `start`.
extends: etcd
about: etcd, through its gRPC API
driver: grpc
grpc:
  port: 2379
  proto: kv.proto
  variables:
    stale: { from: read, map: { linearizable: false, serializable: true } }
  read:
    method: etcdserverpb.KV/Range
    body: { key: "{key|base64}", serializable: "{stale}" }
    value: { pointer: /kvs/0/value, decode: base64 }
    missing: { absent: /kvs }
  write:
    method: etcdserverpb.KV/Put
    body: { key: "{key|base64}", value: "{value|base64}" }
