# yaml-language-server: $schema=../schema.json
# MySQL and MariaDB transactions at "repeatable read" show non-repeatable reads
# and lost updates, without any faults (Jepsen, MySQL 8.0.34, 2023). MariaDB
# prevents them with innodb_snapshot_isolation, which is on by default from 11.6.2.
target: mariadb
set: { isolation: repeatable-read }
control: { set: { isolation: serializable } }

type: list-append
adapt: true
keys: 5
writes-per-key: 32
clients: 5
rate: 8/s                             # at serializable, more would only deadlock
phases:
  - healthy: 8s
  - settle: 3s
check:
  - { isolation: repeatable-read }
