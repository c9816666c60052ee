# yaml-language-server: $schema=../../../targets/schema.json
# See ../knex-timeout.yaml and ../drizzle-pool.yaml.
extends: postgres
driver: postgres
about: one PostgreSQL server, and pinned versions of Knex, Drizzle and node-postgres
settings:
  n: [1]
needs:
  - { program: node, debian: nodejs }
  - { program: psql, debian: postgresql-client }
  - program: "{tools}/lib/pg-8.23.1"
    npm:
      package: pg
      version: 8.23.1
      before: 2027-01-01
      checksum: "sha256:4148d0173e7f6b7b89041cf6781b8c6e0c1c0109b5a337a9e87a49ad8b7e5684"
  - program: "{tools}/lib/knex-3.3.0"
    npm:
      package: knex
      version: 3.3.0
      before: 2027-01-01
      checksum: "sha256:27c3aaa33f6eb4f7c9bbab4e63ca655c966f0c3f07e10d2164a8a07a1cdaf715"
  - program: "{tools}/lib/drizzle-orm-0.45.4"
    npm:
      package: drizzle-orm
      version: 0.45.4
      before: 2027-01-01
      checksum: "sha256:ca21d7115e04acb16c945bc21b185e5a4447801074532612fb5f1c52a5319ea1"
