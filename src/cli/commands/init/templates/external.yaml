driver: external
external:
  # One process per node, started in this directory. It reads requests and
  # writes responses as JSON lines, in any language.
  command: python3 driver.py
  # The data types that it implements. Others are built on compare-and-set.
  # types: [queue, lock]

# If the driver has no compare-and-set, or cannot find the leader:
# operations: [read, write]
# primary: false
