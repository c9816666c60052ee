# Do concurrent transfers change the total in PostgreSQL at read committed, without any fault?
#
# A failure means yes. `--control` runs at serializable.
target: postgres
set: { isolation: read-committed }
control: { set: { isolation: serializable } }
type: bank
phases:
  - healthy: 20s
