# Is my gRPC key-value service linearizable?
#
# The target file describes two calls of a .proto file. `--control` uses linearizable reads.
target: ../grpc/etcd-grpc.yaml
set: { read: serializable }
control: { set: { read: linearizable } }
type: register
operations: { read: 1, write: 1 }
phases:
  - healthy: 2s
  - { partition: { isolate: one }, for: 8s }
  - healthy: 3s
check: [linearizable]
