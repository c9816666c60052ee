# yaml-language-server: $schema=../schema.json
# Untested. Run PGAdapter for your project, instance and database. If it listens on another address,
# write a target file with `driver: spanner` (docs/existing-cluster.md).
driver: postgres
about: Google Spanner through PGAdapter, over the PostgreSQL protocol
access: local
nodes: { n1: 127.0.0.1:5432 }
operations: [read, write, cas]
primary: false
failover-allowance: 1s
replica-reads: false
claim: { verdict: CP, says: "CP: linearizable, using clocks with bounded uncertainty" }
matrix:
  # Google's network cannot be partitioned from outside, so a run sees a single node.
  - { expect: single-copy, workload: single }

postgres: { user: postgres, database: splitbrain }
