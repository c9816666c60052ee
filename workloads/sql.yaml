# yaml-language-server: $schema=schema.json
# An on-call rota in SQL: does write skew leave a shift without a doctor?
# Holds: --target postgres --set isolation=serializable. Breaks: --target postgres --set isolation=repeatable-read
type: sql
adapt: true
promise: every shift has a doctor on call
setup:
  - CREATE TABLE rota (shift int, doctor varchar(20), on_call boolean NOT NULL, PRIMARY KEY (shift, doctor))
  - INSERT INTO rota VALUES (1, 'alice', true), (1, 'bob', true), (2, 'alice', true), (2, 'bob', true)
transactions:
  go-off-call:
    parameters: { shift: 1..2, doctor: [alice, bob] }
    statements:
      - sql: SELECT count(*) FROM rota WHERE shift = :shift AND on_call
        into: doctors
      - if: doctors >= 2
        delay: 10ms             # the application's own work, so that transactions overlap
        sql: UPDATE rota SET on_call = false WHERE shift = :shift AND doctor = :doctor
  # It leaves an empty shift empty, so that no violation is repaired before a check sees it.
  call-in-backup:
    parameters: { shift: 1..2 }
    statements:
      - sql: SELECT count(*) FROM rota WHERE shift = :shift AND on_call
        into: doctors
      - if: doctors = 1
        sql: UPDATE rota SET on_call = true WHERE shift = :shift AND NOT on_call
invariants:
  shift-covered: SELECT shift FROM rota GROUP BY shift HAVING count(CASE WHEN on_call THEN 1 END) = 0
phases:
  - healthy: 4s
  - partition: { isolate: leader }
    for: 3s
  - healthy: 2s
  - settle: 15s
check: [invariants]
