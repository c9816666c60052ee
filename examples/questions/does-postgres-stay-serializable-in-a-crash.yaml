# Does PostgreSQL stay serializable when its primary crashes?
#
# `isolation` sets the level of the server and the level to check.
target: postgres
type: list-append
isolation: serializable
phases:
  - healthy: 5s
  - { kill: leader, for: 5s }
  - healthy: 10s
  - settle: 10s
