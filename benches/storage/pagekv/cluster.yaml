about: a key-value store with a paged file and a rollback journal, with switchable storage mistakes
driver: http
nodes: 1
primary: false
settings:
  vacuum-commits: [10000, 2 to 1000000]
  mistake:
    - none
    - manifest-in-place
    - skip-journal-for-one-page
    - unsynced-commit
    - unsynced-journal
    - unsynced-rollback
    - unsynced-vacuum
hunt:
  stress: { vacuum-commits: [20, 100] }
start: exec {target-dir}/../../../target/pagekv -vacuum-commits {vacuum-commits} -mistake {mistake}
private-tmp: true
max-value-size: 4KiB
errors: ["^panic: ", "^fatal error: ", "http: panic serving"]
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
