# Checks and limits without a result. `Case` in mod.rs has the fields.

- step: put `settle` directly after that fault
  target: "{ extends: store.yaml, nodes: 2, settings: { flaw: key-limit } }"
  workload: |
    operations: { read: 1, write: 1 }
    keys: 9
    rate: 80/s
    check: [eventual]
    phases: [healthy: 2s, { link: { delay: 2ms }, for: 3s }, healthy: 3s, settle: 5s]
  edits: ["healthy: 3s, ": ""]

- step: "use `type: set`"
  target: "{ extends: reference, settings: { mode: failover-async } }"
  workload: |
    type: pn-counter
    keys: 10
    check: [eventual]
    expect: [lost<=150]
    phases: [healthy: 2s, { partition: { isolate: leader }, for: 6s }, healthy: 3s, settle: 5s]
  edits: [pn-counter: set]

- step: which keeps the planned rate
  target: "{ extends: store.yaml, settings: { flaw: slow } }"
  workload: |
    clients: 8
    timeout: 20s
    rate: up to 10/s
    phases: [healthy: 10s]
  script: $RUN && splitbrain report --expect 'p50(whole-run)<1m'
  edits: ["&& splitbrain report": ""]

- step: keep the objects small
  target: "{ extends: store.yaml, settings: { flaw: size-limit } }"
  workload: |
    type: set
    check: [set-full]
    keys: 2
    phases: [healthy: 2s, { pause: n1, for: 1s }, healthy: 40s, settle: 3s]
  edits: ["keys: 2": "keys: 20"]

- step: if it is a conflict
  target: "{ extends: store.yaml, settings: { flaw: conflicts } }"
  workload: |
    keys: 1
    operations: { read: 2, write: 4, cas: 1 }
    rate: 150/s
    writes-per-key: 5000
    phases: [healthy: 10s]
  edits: ["keys: 1": "keys: 50", $RUN: $RUN --rate 5 --time 40s]

- step: lengthen `settle`
  target: |
    extends: reference
    start: "[ ! -e {data}/started ] || sleep 12; touch {data}/started; {inherited}"
    ready: { command: "true" }
  workload: |
    check: [convergent]
    await-recovery: false
    phases: [healthy: 4s, { kill: n3, for: 1s }, settle: 1s]
  edits: ["settle: 1s": "settle: 30s"]

- step: raise the limit above the measured time
  target: "{ extends: store.yaml, nodes: 2 }"
  workload: |
    operations: { read: 1, write: 1 }
    check: [eventual]
    expect: [agreed<1ms]
    phases: [healthy: 3s, settle: 5s]
  edits: [<1ms: <5s]

- step: put a front end on each side
  target: |
    driver: reference
    service: front
    storage: [a, b]
    primary: false
    failover: false
    services:
      a: { start: exec sleep 600 }
      b: { start: exec sleep 600 }
      front:
        replicas: 3
        start: exec {self} reference-node --node {node} --peers {members} --data {data} --mode abd
        ready: { http: "http://{ip}:8000/status", contains: '"ready":true' }
    lists:
      members: { each: "{node}={ip}:8000", join: "," }
  workload: |
    operations: { read: 1, write: 1 }
    clients: 4
    check: [linearizable, available]
    expect: CP
    phases: [healthy: 3s, { partition: { groups: [[a], [n1, n2, n3, b]] }, for: 25s }, healthy: 3s]
  edits: ["a], [n1, ": "a, n1], ["]

# The summary names the conflicts that a weak model allows.
- step: conflicts are allowed
  is-warning: true
  workload: |
    type: rw-register
    clients: 10
    keys: 40
    check: [{ isolation: read-committed }, durable]
    phases: [healthy: 3s, { pause: one, for: 1s }, healthy: 2s, settle: 3s]
  script: splitbrain run w.yaml --node 'python3 reordering.py' --node-count 1
  edits: [read-committed: serializable]
  exit: 1
