about: a key-value store with a write-ahead log and snapshots, with switchable storage mistakes
driver: http
nodes: 1
primary: false
settings:
  snapshot-records: [10000, 2 to 1000000]
  segment-bytes: [1048576, 256 to 16777216]
  mistake:
    - none
    - ignore-short-write
    - keep-torn-tail
    - prune-before-snapshot
    - remove-before-rename
    - retry-sync
    - sync-before-flush
hunt:
  stress: { snapshot-records: [20, 100], segment-bytes: [1024, 16384] }
needs:
  - { program: python3, debian: python3 }
# With -B, Python writes no bytecode into the checkout.
start: >-
  exec python3 -B {target-dir}/main.py
  --snapshot-records {snapshot-records} --segment-bytes {segment-bytes} --mistake {mistake}
private-tmp: true
max-value-size: 64KiB
errors: ["^Traceback "]
http:
  port: 7000
  read: { method: GET, url: "/keys/{key}", missing: 404 }
  write: { method: PUT, url: "/keys/{key}", body: { value: "{value|text}" }, fail: 400 }
  cas:
    method: PUT
    url: /keys/{key}
    body: { expected: "{expected|text}", value: "{new|text}" }
    mismatch: 409
    fail: 400
  delete: { method: DELETE, url: "/keys/{key}" }
