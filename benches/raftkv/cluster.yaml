about: a key-value store on etcd's Raft library, with switchable bugs
driver: http
nodes: "{n}"
settings:
  n: [3, 5]
  snapshot-entries: [1000, 10 to 100000]
  segment-bytes: [65536, 1024 to 16777216]
  bug: &bugs
    - none
    - commit-before-snapshot
    - compact-after-failed-snapshot
    - crossed-responses
    - deduplicate-on-leader-only
    - empty-segment
    - fail-on-step-down
    - ignore-append-error
    - join-pending-read
    - keep-conflicting-entries
    - merge-snapshot
    - no-peer-timeout
    - read-before-first-commit
    - read-without-quorum
    - reject-reconnect
    - retry-as-new-request
    - skip-unreachable-peer
    - stuck-after-append-error
    - unreported-snapshot-failure
    - unsynced-rollover
    - unsynced-snapshot
  bug-2: *bugs
  bug-3: *bugs
  bug-4: *bugs
  bug-5: *bugs
hunt:
  stress: { snapshot-entries: [20, 100], segment-bytes: [4096] }
needs:
  - { program: curl, debian: curl }
lists:
  hosts: { each: "{ip}", join: "," }
# Only the first start bootstraps, so a wiped node refuses to run.
start: >-
  mkdir {shared}/{node} 2>/dev/null && first=true || first=false;
  exec {target-dir}/../../target/raftkv -bootstrap=$first -id {index} -hosts {hosts}
  -snapshot-entries {snapshot-entries} -segment-bytes {segment-bytes}
  -bug {bug} -bug {bug-2} -bug {bug-3} -bug {bug-4} -bug {bug-5}
private-tmp: true
failover-allowance: 1s
max-value-size: 64KiB
errors: ["^panic: ", "^fatal error: ", "http: panic serving"]
admin:
  snapshot: curl -fsS --noproxy '*' -X POST http://{ip}:7000/snapshot
  transfer-leader: curl -fsS --noproxy '*' -X POST http://{ip}:7000/leader/{to-index}
http:
  port: 7000
  read: { method: GET, url: "http://{address}/keys/{key}", missing: 404 }
  replica-read: { method: GET, url: "http://{address}/replica/{key}", missing: 404 }
  write: { method: PUT, url: "http://{address}/keys/{key}", body: { value: "{value|text}" }, fail: 503 }
  cas:
    method: PUT
    url: http://{address}/keys/{key}
    body: { expected: "{expected|text}", value: "{new|text}" }
    mismatch: 409
    fail: 503
  delete: { method: DELETE, url: "http://{address}/keys/{key}", fail: 503 }
  primary: { method: GET, url: "http://{address}/role", contains: StateLeader }
