# yaml-language-server: $schema=../schema.json
# Untested. These are the nodes of the README's example. For other nodes, write a target file with
# `driver: cockroachdb` (docs/existing-cluster.md).
driver: postgres
about: CockroachDB over the PostgreSQL protocol
access: local
nodes:
  n1: 127.0.0.1:26257
  n2: 127.0.0.1:26258
  n3: 127.0.0.1:26259
operations: [read, write, cas]
primary: false                   # each range has its own leader
failover-allowance: 10s          # until a range's lease expires and moves to another node
replica-reads: false
claim: { verdict: CP, says: "CP: a Raft group for each range of keys" }
matrix:
  - { expect: CP, workload: register-without-primary }

postgres: { user: root, database: defaultdb }
