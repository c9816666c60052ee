# yaml-language-server: $schema=target.schema.json
# The target: how to start a node, and how clients talk to it. The example is
# etcd, which `splitbrain targets install etcd` installs.
# After each change, verify it with `splitbrain driver-test cluster.yaml`.

nodes: 3
private-tmp: true
needs: [{ program: etcd, debian: etcd-server }]

# Placeholders with one item per node.
lists:
  peers: { each: "{node}=http://{ip}:2380", join: "," }

# Runs a node's server in the foreground, and again after a crash. Each node has
# its own {node} name, {index}, {ip} and {data} directory. {target-dir} is the
# directory of this file.
start: >
  exec etcd --name {node} --data-dir {data}/etcd --initial-cluster {peers} --pre-vote
  --listen-peer-urls http://{ip}:2380 --initial-advertise-peer-urls http://{ip}:2380
  --listen-client-urls http://{ip}:2379 --advertise-client-urls http://{ip}:2379

# A setting is a placeholder, and its first value is the default.
# `--set serializable=true` allows stale reads, which fails the run.
settings: { serializable: [false, true] }

driver: grpc
grpc:
  port: 2379
  proto: kv.proto                # omit it if the server has reflection
  # Only `bytes` fields need `|base64` and `decode`.
  read:
    method: etcdserverpb.KV/Range
    # headers: { tenant: test }  # metadata
    body: { key: "{key|base64}", serializable: "{serializable}" }
    value: { pointer: /kvs/0/value, decode: base64 }
    missing: { absent: /kvs }    # or a status, such as NOT_FOUND
  # A write succeeds with status OK. Any other status is indeterminate. List one
  # under `fail` only if the store guarantees that nothing was applied.
  write:
    method: etcdserverpb.KV/Put
    body: { key: "{key|base64}", value: "{value|base64}" }
    # ok: { pointer: /success, equals: true }
    # fail: FAILED_PRECONDITION

  # The other requests are optional. Sets, queues and locks are built on `cas`.
  cas:
    method: etcdserverpb.KV/Txn
    body:
      compare: [{ key: "{key|base64}", target: VALUE, value: "{expected|base64}" }]
      success: [{ request_put: { key: "{key|base64}", value: "{new|base64}" } }]
    mismatch: { pointer: /succeeded, equals: false }
  delete: { method: etcdserverpb.KV/DeleteRange, body: { key: "{key|base64}" } }
  # Reads a node's local replica, so that divergence shows.
  replica-read:
    method: etcdserverpb.KV/Range
    body: { key: "{key|base64}", serializable: true }
    value: { pointer: /kvs/0/value, decode: base64 }
    missing: { absent: /kvs }
  # Finds the leader, so that faults can name `leader` and `follower`.
  primary: { method: etcdserverpb.Maintenance/Status, equal: [/leader, /header/member_id] }
  # Leader forwarding, if followers reject requests. Choose one:
  # leader: { contains: not the leader, ask: all }
  # leader: { present: /leader_hint, address: /leader_hint }
