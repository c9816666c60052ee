# yaml-language-server: $schema=../schema.json
# By default redis-py repeats a command whose response was lost, so an increment
# counts twice (redis/redis-py#3554).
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
