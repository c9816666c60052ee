# yaml-language-server: $schema=../schema.json
# MariaDB Galera commits part of a transaction if the client prepares a statement
# inside it. No fault is needed.

# The clients send `COM_STMT_PREPARE` inside conflicting transactions at
# repeatable read. Probably another node's transaction aborts this one, the
# response to the prepare does not report that, and the remaining statements
# commit alone. This cause is not confirmed in the server's source.
target: findings/galera-pymysql
set: { prepare: inside }
control: { set: { prepare: never } }

type: list-append
adapt: true
keys: 5
writes-per-key: 32
clients: 3                            # per node, without a rate limit
phases:
  - healthy: 20s
  - settle: 5s
check:
  - { isolation: read-committed }
