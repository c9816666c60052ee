# yaml-language-server: $schema=../schema.json
# Runs a program that speaks Maelstrom's protocol as every node. See docs/your-store.md.
driver: maelstrom
about: your own Maelstrom program, given with `--node PROGRAM`
replica-reads: false
nodes: "{n}"
private-tmp: true
primary: false
keeps-data: false
warm-up: 0s
settings:
  program: [none]                    # `--node` replaces it
  # Defaults to the one that fits the workload's data type.
  workload: [lin-kv, broadcast, g-set, g-counter, pn-counter, unique-ids, kafka, txn-list-append, txn-rw-register, echo]
  n: [3, 1, 2, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25]
  keeps-data: [false, true]
  topology: [grid, line, total, tree2, tree3, tree4]
  first-id: [n1, n0]
  # These three change the built-in workloads.
  nemesis: [partition, none]
  isolation: [strict-serializable, serializable, snapshot-isolation, read-atomic, monotonic-atomic-view, read-committed, read-uncommitted]
  episode: [all, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25,
    26, 27, 28, 29, 30, 31, 32, 33, 34, 35, 36, 37, 38, 39, 40, 41, 42, 43, 44, 45, 46, 47, 48, 49, 50,
    51, 52, 53, 54, 55, 56, 57, 58, 59, 60, 61, 62, 63, 64, 65, 66, 67, 68, 69, 70, 71, 72, 73, 74, 75]
when:
  - { setting: { keeps-data: true }, keeps-data: true }
lists:
  addresses: { each: "{ip}", join: "," }
start: >
  exec {self} maelstrom node --index {index} --addresses {addresses} --first-id {first-id}
  --workload {workload} --topology {topology} -- {program}
# Outside the nodes, so that no fault reaches the services. They end with the sandbox.
prepare: "{self} maelstrom services &"
errors: ["[splitbrain] invalid output", "[splitbrain] message backlog"]
