# yaml-language-server: $schema=../../../targets/schema.json
# etcd before and after a bug fix. See ../etcd-watch-future.yaml.
driver: etcd
about: single etcd 3.5 node, before and after the fix for watches from a future revision
nodes: 1
operations: [read, write, cas]
max-value-size: 700KiB
settings:
  version: ["3.5.21", "3.5.22"]
needs:
  - program: etcd-3.5.21
    go:
      module: go.etcd.io/etcd/server/v3
      version: v3.5.21
      checksum: "h1:9w0/k12majtgarGmlMVuhwXRI2ob3/d1Ik3X5TKo0yU="
  - program: etcd-3.5.22
    go:
      module: go.etcd.io/etcd/server/v3
      version: v3.5.22
      checksum: "h1:RZ6Tmnu8cjcajaXnNE9BWg3rKYLA5c17v8EEDJpJwQU="
start: >
  exec etcd-{version} --name {node} --data-dir {data}/etcd
  --listen-peer-urls http://{ip}:2380 --initial-advertise-peer-urls http://{ip}:2380
  --listen-client-http-urls http://{ip}:2379
  --listen-client-urls http://{ip}:2381 --advertise-client-urls http://{ip}:2381
  --initial-cluster {node}=http://{ip}:2380 --log-outputs stderr
errors: ["panic: ", "fatal error: "]
ready: { http: "http://{ip}:2379/health", contains: '"health":"true"', within: 30s }
