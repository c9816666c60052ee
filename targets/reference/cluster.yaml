# yaml-language-server: $schema=../schema.json
# A small replicated store whose modes have known verdicts. See README.md.
driver: reference-store
about: built-in replicated store with many replication modes and seeded bugs
nodes: 3
private-tmp: true
operations: [read, write, cas, replica-read, delete]
failover-allowance: 3s
max-value-size: 1MB  # a request has at most 2 MiB, and a cas has two values
settings:
  mode:
    - majority
    - single
    - primary-sync
    - primary-async
    - failover-async
    - majority-local-reads
    - quorum
    - gossip-lww
    - abd
    - crdt
    - siblings
    - causal
    - session
    - two-phase-commit
  bug:
    - none
    - acknowledge-before-commit
    - acknowledge-before-fsync
    - acknowledge-before-write
    - append-after-torn-entry
    - apply-torn-entry
    - apply-twice
    - cas-ignores-expected
    - commit-without-all-votes
    - defragment-in-place
    - dirty-read
    - drop-hint
    - early-progress
    - failed-write-applies
    - forget-compaction
    - forget-on-restart
    - forget-session
    - forget-vote
    - greater-count-wins
    - guess-outcome
    - ignore-dependencies
    - ignore-disk-errors
    - join-without-history
    - keep-one-sibling
    - lose-write-on-failover
    - never-steps-down
    - no-locks
    - no-write-back
    - overlap-batches
    - purge-tombstones
    - read-before-catch-up
    - read-from-deposed-leader
    - recover-in-place
    - removed-member-votes
    - resurrect-on-rejoin
    - send-again
    - skip-replication-to-last
    - snapshot-ahead-of-data
    - sort-events-by-key
    - split-revision
    - stale-cache
    - timer-lease
    - wall-clock-lease
  n: [3, 5, 2, 2 to 7]               # nodes
  r: [2, 1, 3, 4, 5]                 # read quorum of mode quorum
  w: [2, 1, 3, 4, 5]                 # write quorum of mode quorum
  find-by: [address, name]           # how nodes address each other
  log: [quiet, requests]             # requests: log every client request in nodes/<node>/log
remedies:
  - symptom: lost-writes
    when: { bug: none }
    behaviour: This design lets a replaced primary acknowledge writes
    source: targets/reference/README.md#modes
    setting: mode
    from: failover-async
    to: majority
    effect: prevents
    price: a minority accepts no writes
  - symptom: conflicts
    when: { bug: none }
    behaviour: This design keeps only one of two conflicting writes
    source: targets/reference/README.md#modes
    setting: mode
    from: [gossip-lww, crdt, causal, session]
    to: majority
    effect: prevents
    price: a minority accepts no writes
  - symptom: stale-reads
    when: { bug: none }
    behaviour: This design serves reads from the local replica
    source: targets/reference/README.md#modes
    setting: mode
    from: [majority-local-reads, primary-async, failover-async, gossip-lww, crdt, siblings, causal, session]
    to: majority
    effect: prevents
    price: a minority serves no reads
  - symptom: stale-reads
    when: { bug: none }
    behaviour: A read can miss a write unless R + W > N, and even then an unfinished one, since there is no read repair
    source: targets/reference/README.md#modes
    setting: mode
    from: quorum
    to: abd
    effect: prevents
    price: each read writes its result back to a majority
when:
  - { setting: { n: [2, 4 to 7] }, nodes: "{n}" }
  - { setting: { mode: single }, nodes: 1 }
  - { setting: { mode: [quorum, gossip-lww, abd, crdt, causal, session] }, operations: [read, write, replica-read, delete], primary: false }
  - { setting: { mode: siblings }, operations: [read, write, replica-read], primary: false }
  - { setting: { mode: two-phase-commit }, operations: [read, write, cas, replica-read], primary: false }
  - { setting: { mode: [primary-sync, primary-async, quorum, abd, two-phase-commit] }, failover: false }
  - { setting: { mode: quorum }, diverges: true }  # no hints, read repair or anti-entropy
  - { setting: { mode: [causal, session] }, repair-time: 15s }  # every missed write is replayed
  - { setting: { find-by: name }, names: true }
  - setting: { mode: [majority, majority-local-reads] }
    members:
      remove: "{self} reference-member remove {node} --at {at}:8000"
      # No `add`: the removed process still runs then, and would acknowledge entries that the wipe loses.
      start: rm {data}/journal.jsonl; {start} --joins
    admin:
      transfer-leader: "{self} reference-admin --at {ip}:8000 transfer-leader {to}"
      snapshot: "{self} reference-admin --at {ip}:8000 snapshot"
      compact: "{self} reference-admin --at {ip}:8000 compact"
      defragment: "{self} reference-admin --at {ip}:8000 defragment"
  - setting: { mode: failover-async }
    admin:
      transfer-leader: "{self} reference-admin --at {ip}:8000 transfer-leader"
  # The modes that support each bug. The node also rejects other combinations.
  - { setting: { bug: acknowledge-before-commit }, requires: { mode: [primary-sync, majority] } }
  - { setting: { bug: acknowledge-before-fsync }, requires: { mode: [majority] } }
  - { setting: { bug: acknowledge-before-write }, requires: { mode: [single] } }
  - { setting: { bug: append-after-torn-entry }, requires: { mode: [single] } }
  - { setting: { bug: apply-torn-entry }, requires: { mode: [single] } }
  - { setting: { bug: apply-twice }, requires: { mode: [primary-async] } }
  - { setting: { bug: cas-ignores-expected }, requires: { mode: [single, primary-sync, majority] } }
  - { setting: { bug: commit-without-all-votes }, requires: { mode: [two-phase-commit] } }
  - { setting: { bug: defragment-in-place }, requires: { mode: [majority] } }
  - { setting: { bug: dirty-read }, requires: { mode: [primary-sync] } }
  - { setting: { bug: drop-hint }, requires: { mode: [gossip-lww] } }
  - { setting: { bug: early-progress }, requires: { mode: [majority] } }
  - { setting: { bug: failed-write-applies }, requires: { mode: [primary-sync] } }
  - { setting: { bug: forget-compaction }, requires: { mode: [majority] } }
  - { setting: { bug: forget-on-restart }, requires: { mode: [primary-sync, primary-async] } }
  - { setting: { bug: forget-session }, requires: { mode: [session] } }
  - { setting: { bug: forget-vote }, requires: { mode: [two-phase-commit] } }
  - { setting: { bug: greater-count-wins }, requires: { mode: [crdt] } }
  - { setting: { bug: guess-outcome }, requires: { mode: [two-phase-commit] } }
  - { setting: { bug: ignore-dependencies }, requires: { mode: [causal] } }
  - { setting: { bug: ignore-disk-errors }, requires: { mode: [single] } }
  - { setting: { bug: join-without-history }, requires: { mode: [majority] } }
  - { setting: { bug: keep-one-sibling }, requires: { mode: [siblings] } }
  - { setting: { bug: lose-write-on-failover }, requires: { mode: [majority] } }
  - { setting: { bug: never-steps-down }, requires: { mode: [failover-async] } }
  - { setting: { bug: no-locks }, requires: { mode: [two-phase-commit] } }
  - { setting: { bug: no-write-back }, requires: { mode: [abd] } }
  - { setting: { bug: overlap-batches }, requires: { mode: [majority] } }
  - { setting: { bug: purge-tombstones }, requires: { mode: [abd] } }
  - { setting: { bug: read-before-catch-up }, requires: { mode: [majority] } }
  - { setting: { bug: read-from-deposed-leader }, requires: { mode: [majority] } }
  - { setting: { bug: recover-in-place }, requires: { mode: [single] } }
  - { setting: { bug: removed-member-votes }, requires: { mode: [majority] } }
  - { setting: { bug: resurrect-on-rejoin }, requires: { mode: [crdt] } }
  - { setting: { bug: send-again }, requires: { mode: [majority] } }
  - { setting: { bug: skip-replication-to-last }, requires: { mode: [gossip-lww] } }
  - { setting: { bug: snapshot-ahead-of-data }, requires: { mode: [majority] } }
  - { setting: { bug: sort-events-by-key }, requires: { mode: [majority] } }
  - { setting: { bug: split-revision }, requires: { mode: [majority] } }
  - { setting: { bug: stale-cache }, requires: { mode: [single, primary-sync, majority] } }
  - { setting: { bug: timer-lease }, requires: { mode: [majority] } }
  - { setting: { bug: wall-clock-lease }, requires: { mode: [majority] } }
  # A quorum cannot be larger than the cluster.
  - { setting: { mode: quorum, r: 3 }, requires: { n: 3 to 7 } }
  - { setting: { mode: quorum, w: 3 }, requires: { n: 3 to 7 } }
  - { setting: { mode: quorum, r: 4 }, requires: { n: 4 to 7 } }
  - { setting: { mode: quorum, r: 5 }, requires: { n: 5 to 7 } }
  - { setting: { mode: quorum, w: 4 }, requires: { n: 4 to 7 } }
  - { setting: { mode: quorum, w: 5 }, requires: { n: 5 to 7 } }
lists:
  members: { each: "{node}={ip}:8000", join: "," }
start: >
  exec {self} reference-node --node {node} --peers {members} --data {data}
  --mode {mode} --bug {bug} --read-quorum {r} --write-quorum {w} --find-by {find-by} --log {log}
errors: ["panicked at"]
ready: { http: "http://{ip}:8000/status", contains: '"ready":true', within: 30s }

reference-store:                     # same format as an `http:` section
  port: 8000

  read:
    method: GET
    url: http://{address}/registers/{key}
    value: { pointer: /value }
    missing: { status: 404, contains: '"missing"' }

  write:
    method: PUT
    url: http://{address}/registers/{key}
    body: { value: "{value}" }
    fail: [501, 503]                 # definite failures; 504 and all others are indeterminate

  cas:
    method: POST
    url: http://{address}/registers/{key}/cas
    body: { expected: "{expected}", new: "{new}" }
    mismatch: { status: 409, contains: '"mismatch"' }
    fail: [501, 503]

  delete:
    method: DELETE
    url: http://{address}/registers/{key}
    fail: [501, 503]

  replica-read:
    method: GET
    url: http://{address}/replica/{key}
    value: { pointer: /value }
    missing: { status: 404, contains: '"missing"' }

  primary:
    method: GET
    url: http://{address}/status
    pointer: /primary
