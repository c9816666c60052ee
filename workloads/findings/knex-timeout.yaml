# yaml-language-server: $schema=../schema.json
# With `query_timeout`, Knex 3.3.0 commits half a transaction. The `ROLLBACK`
# waits behind the statement that timed out, times out too and is never sent.
# Knex returns the connection to its pool, and the next transaction commits both.
target: findings/node-postgres
env: { TIMEOUT: query_timeout }
control: { env: { TIMEOUT: statement_timeout } }

code: findings/knex.cjs
setup: psql "$URL" -c 'CREATE TABLE IF NOT EXISTS accounts (bank text, id int, balance int, PRIMARY KEY (bank, id))'
type: bank
adapt: true
operations: { transfer: 3, read: 1 }
clients: 8
keys: 20
rate: 5/s
phases:
  - healthy: 2s
  - repeat: 5
    phases:
      # The delay makes it likely that the pause begins between the debit and the credit.
      - faults:
          - link: { node: clients, delay: 10ms }
          - { pause: n1, from: 1s, for: 1500ms }
        for: 3s
  - healthy: 3s
  - settle: 10s

# A statement that exceeds `query_timeout` keeps running on the server. When the
# `ROLLBACK` behind it times out too, node-postgres removes it from its queue
# unsent. `Transaction.acquireConnection` of Knex releases the connection
# regardless.
#
# With `statement_timeout`, the server aborts the transaction itself.
# https://github.com/drizzle-team/drizzle-orm/issues/6114 describes the same
# mechanism in Drizzle.
