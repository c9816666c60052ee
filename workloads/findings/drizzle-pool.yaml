# yaml-language-server: $schema=../schema.json
# Drizzle 0.45.4 does not release the connection of a transaction whose `BEGIN`
# fails. After ten such failures, the pool of node-postgres is empty for good
# (drizzle-team/drizzle-orm#6023).
target: findings/node-postgres
env: { CHECKOUT: drizzle }
control: { env: { CHECKOUT: application } }

code: findings/drizzle.cjs
setup: psql "$URL" -c 'CREATE TABLE IF NOT EXISTS increments (key text, amount int)'
type: counter
adapt: true
operations: { add: 3, read: 1 }
rate: 8/s
phases:
  - healthy: 2s
  - { link: { node: clients, reset: 10% }, for: 15s }
  - healthy: 3s
  - settle: 10s

# `NodePgSession.transaction` takes a connection from the pool, and runs `BEGIN`
# before the `try` block that releases it. Once all ten connections have leaked,
# every query waits forever.
#
# Drizzle also adds no `error` listener to that connection, and
# `pool.on('error')` covers only idle ones. Unless the application adds a
# listener, a reset during a transaction is an unhandled `error` event, which
# ends the process (drizzle-team/drizzle-orm#3908).
