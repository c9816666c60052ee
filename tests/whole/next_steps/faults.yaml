# Faults that were not injected or verified. `Case` in mod.rs has the fields.

- step: lengthen that phase
  workload: |
    phases:
      - healthy: 2s
      - { faults: [pause: leader, { pause: follower, when: new-leader, for: 20ms }], for: 50ms }
      - healthy: 2s
  edits: [50ms: 8s]

- step: a phase of its own
  workload: |
    phases: [healthy: 2s, { faults: [kill: all, { pause: leader, from: 1s }], for: 2s }, healthy: 4s]
  edits: [", { pause: leader, from: 1s }]": "], for: 2s }, healthy: 4s, { pause: leader"]

- step: use a file and a call
  workload: |
    phases: [healthy: 2s, { faults: [{ kill: n1, when: { file: "*.wal", call: fsync } }], for: 2s }, healthy: 3s]
  edits: ["*.wal": journal.jsonl]

- step: truncate a file that
  workload: |
    phases: [healthy: 2s, { disk: { node: n1, truncate: "*.wal" }, for: 1s }, healthy: 3s]
  edits: ["*.wal": journal.jsonl]

- step: keep its files in its own `{data}`
  target: &outside |
    extends: reference
    start: |
      mkdir -p {shared}/{node}
      exec {self} reference-node --node {node} --peers {members} --mode majority --data {shared}/{node}
  workload: |
    phases: [healthy: 2s, { power-cut: all, for: 1s }, healthy: 4s]
  edits: ["{shared}/{node}": "{data}"]

- step: or omit `wipe`
  target: *outside
  workload: |
    phases: [healthy: 2s, { kill: { node: follower, wipe: true }, for: 1s }, healthy: 4s]
  edits: [", wipe: true": ""]

- step: keep the data in `{data}`
  target: *outside
  workload: |
    phases: [healthy: 2s, { kill: { node: all, wipe: true }, for: 1s }, healthy: 4s]
  edits: ["{shared}/{node}": "{data}"]
  exit: 1

- step: check that the server's files are in `{data}`
  target: *outside
  workload: |
    phases: [healthy: 2s, { disk: { node: n1, slow: 5ms }, for: 2s }, healthy: 2s]
  edits: ["{shared}/{node}": "{data}"]

- step: use `kill` for an in-memory store
  target: "{ extends: store.yaml, nodes: 2 }"
  workload: |
    phases: [healthy: 3s, { power-cut: n2, for: 1s }, healthy: 3s]
  edits: [power-cut: kill]

- step: append `|| true`
  workload: |
    phases:
      - healthy: 2s
      - { faults: [kill: n1, { run: { node: n1, command: "false", undo: "true" }, from: 1s }], for: 2s }
      - healthy: 3s
  edits: ['"false"': '"false || true"']

- step: raise that option
  workload: |
    phases: [healthy: 2s, { link: { duplicate: 0.0001% }, for: 1s }, healthy: 2s]
  edits: [0.0001%: 20%]

- step: raise the skew
  workload: |
    phases: [healthy: 2s, { clock: { node: n1, drift: 1ppm }, for: 1s }, healthy: 2s]
  edits: [1ppm: 100000ppm]

- step: with a longer fault
  target: |
    extends: reference
    names: true
    beside: { late: "sleep 10; while sleep 0.2; do curl -s -m 1 --noproxy '*' n1:9000 || true; done" }
  workload: |
    phases: [healthy: 2s, { partition: { isolate: n1, port: 9000 }, for: 1s }, healthy: 2s]
  edits: ["for: 1s": "for: 12s"]

- step: run it without other faults
  workload: |
    phases: [healthy: 2s, { faults: [kill: all, { admin: { operation: snapshot, node: n1 }, from: 1s }], for: 2s }, healthy: 4s]
  edits: ["kill: all, ": ""]

- step: or pause the clients of all nodes
  workload: |
    type: lock
    keys: 1
    hold: 20s
    phases: [healthy: 2s, { pause-clients: n1, for: 1s }, { pause-clients: n2, for: 1s }, healthy: 20s]
  edits: ["keys: 1": "keys: 10", { n1: all, n2: all }, "hold: 20s": "hold: 30ms"]

- step: raise `ready.within`
  target: |
    extends: reference
    start: "[ ! -e {shared}/{node} ] || sleep 8; touch {shared}/{node}; {inherited}"
    ready: { http: "http://{ip}:8000/status", contains: '"ready":true', within: 5s }
  workload: |
    phases: [healthy: 2s, { member: { remove: n3 }, for: 1s }, healthy: 3s]
  edits: ["within: 5s": "within: 30s"]

- step: put all faults into `phases`
  workload: |
    type: set
    check: [convergent]
    phases: [healthy: 2s, { pause: n1, for: 1s }, healthy: 30s, settle: 10s]
  script: >
    $RUN -- sh -ec 'sleep 4; for i in $(seq 15); do splitbrain inject "pause: follower"; sleep 0.7; splitbrain revert; sleep 0.5; done'
  edits:
    - " -- sh": " # sh"
      "healthy: 30s": "{ repeat: 15, phases: [{ pause: follower, for: 700ms }, healthy: 500ms] }"
