# yaml-language-server: $schema=../schema.json
# By default redis-py repeats a command whose response was lost, so an increment
# counts twice (redis/redis-py#3554).

# `Redis._execute_command` retries up to ten times after a connection error or a
# timeout. Likewise, the `readyHandler` of ioredis resends every command that
# has had no response after a reconnect. Neither knows whether the server has
# executed the command, so both can repeat one that is not idempotent, such as
# `INCRBY`.
target: findings/redis-py
set: { retry: default }
control: { set: { retry: none } }

code: findings/redis-py.py
type: counter
adapt: true
clients: 3
keys: 10
rate: 20/s
timeout: 8s                           # leaves time for the retries
phases:
  - healthy: 2s
  - { link: { to: clients, lost-responses: 5% }, for: 6s }
  - healthy: 3s
  - settle: 5s
