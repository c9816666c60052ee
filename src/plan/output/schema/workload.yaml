# The descriptions of the fields of a workload, which editors show on hover and in completions.
#
# Each group is headed by the fields that contain it. `workload`, `phase` and `fault` are the top levels.
# A kind of fault has its description in the code, and its options are also valid beside it.

workload:
  type: The data type that clients use. See `splitbrain list types`.
  operations: "Relative weight or percentage of each operation. Default: the data type's own weights."
  keys: "Number of keys that are active at a time. Default: 10, or 2 for `type: watch`."
  writes-per-key: >-
    Number of writes after which a key is replaced by a new one, or `auto` to replace keys around each fault.
    Replaced keys are never overwritten, so the final reads count more of the lost writes. Default: `auto`,
    unless `keys` is set.
  transaction: Number of steps in a transaction, and the share of them that read.
  value-size: "Size of each written value, such as 4KiB. Default: plain numbers."
  preload: >-
    Data to write before the run: a number of keys, or a total size such as 50MiB. At most 10 million keys, and 1GiB in
    the sandbox. An existing cluster requires a driver that can delete.
  hold: "How long a client holds a lock. Only for `type: lock`. Default: 30ms."
  clients: "Number of clients per node. Default: 5."
  rate: >-
    Operations per second per client. `up to 50/s` is lowered to what the store serves. Default: unlimited if `clients` is
    given, else up to 20/s.
  timeout: "Time after which an operation's outcome is indeterminate. Default: 1s."
  phases: "The timeline: healthy periods, faults, and `settle` at the end. A healthy start and `settle` are added if they are missing."
  await-recovery: Whether a healthy phase after a fault lasts until every node serves again.
  crash-states: After the last phase, starts the servers for this long on the states that a power cut could have left.
  check: The checks to run. See `splitbrain list checkers`.
  promise: The invariant that the checks stand for, in the application's words.
  expect: Expected CAP verdicts (any may match) and limits on metrics (all must hold).
  adapt: >-
    `true` replaces what the target lacks, such as compare-and-set or a leader. `audit` also
    fits the episodes to the target, and `audit-services` repeats them for each supporting service. Default: `false`.
  maelstrom-workload: "The Maelstrom workload whose RPCs a `--node` program receives. Default: by `type`."
  assume: "AP, mixed or neither: allows stale reads and conflicting writes, without requiring that verdict."
  diverges: "`true`, or the faults after which replicas stay different by design. It overrides the target's."
  loses: "`true` allows lost writes. To allow only some, use a limit such as `lost<500` instead."
  target: >-
    The target to use without `--target`: a built-in name or a relative path. A different `--target` gets the settings
    that it has, and cannot be combined with `--control`.
  set: Settings of the target, as with `--set`.
  config: "The server's own options by the vendor's names, the path or the text of its configuration file, or a list of these. A key that names a node or a service holds the options of that."
  control: The target, settings, server options or client with which the workload should pass, for `--control`.
  setup: "For `type: sql`: the statements that create and fill the tables. With `shell` or `code`: the commands that run first."
  transactions: "For `type: sql`: the transactions by name, each with `weight`, `parameters` and `statements`."
  invariants: "For `type: sql`: queries by name, which must never return a row. With `shell`: commands that must print nothing. With `code`: a list of functions that must return an empty list."
  shell: >-
    A Bash command for each operation of the `type`, which gets `$HOST`, `$PORT`, `$KEY` and `$VALUE`. Without a `type`, the
    commands have any names, and `invariants` checks their effect.
  code: >-
    A Python, JavaScript or TypeScript file with a function for each operation of the `type`, which calls your client library. The
    library is under test too.
  functions: "For `code` without a `type`: the functions that clients call, as a list, or each with `weight` and `parameters`."
  env: Environment variables for `shell`, `code` and their `setup`.
  command: Your own test, which runs while the faults are injected, as with `-- COMMAND`. Its exit status is a check.
  workdir: The directory in which `command`, `code` and the `shell` commands run. The default is that of this file.
  retries: How often a client repeats an indeterminate write, with the same request ID. It must take effect at most once.
  workloads: >-
    Several workloads by name, which share the cluster and the phases. Each has its own clients and checks. Its `set`
    overrides the top-level `set` and `--set`, but cannot change the servers. On an existing cluster, they share the
    connection limit equally.
  seed: The default of `--seed` for `run` and `plan`.
  isolation: The isolation level to check. It also sets the target's `isolation`, unless `set` or `--set` does.
  nodes: The number of nodes. It sets the target's `n`, unless `--set` does.
  regions: Names for groups of nodes, which faults can use. The same as `regions` in `network`.
  known-failure: >-
    The checks or limits that must fail. In a suite, the run then counts as a pass. It fails if they hold, or if
    anything else fails.
  name: A title, which the summary and the page show. Directories and JUnit cases are named after the file.
  description: A description for people.
  key-choice: >-
    How clients choose among registers: evenly (`uniform`, the default), or with hot and cold keys and reads of the latest
    acknowledged writes (`targeted`).
  long-timeout: >-
    The timeout of up to a third of the requests, so that they see a response that comes after the heal. Connecting, and
    the timeouts inside a driver, still follow `timeout`.
  routing: >-
    The node that a client uses: its own (`sticky`, the default), the next after an error (`failover`), or a random one
    for each request (`per-request`).
  network: Delays between the nodes for the whole run. They are not a fault, so partitions keep their CAP verdict.

command:
  run: A shell command, or a list of a program and its arguments.
  timeout: The time limit of the command, as with `--command-timeout`.
  after-recovery: Whether it runs before the faults and after each recovery, instead of during the faults.
  allow: The faults that the command may inject, each as a string, as with `--allow`.

shell:
  weight: How often the command runs, relative to the others.
  parameters: Environment variables by name, each a range, a list, `unique` or `uuid`.
  run: The command.

code:
  run: A command in any language that speaks the external driver protocol.

functions:
  weight: How often the function is called, relative to the others.
  parameters: Its arguments by name, each a range, a list, `unique` or `uuid`.

named-workload:
  scenario: A built-in workload whose clients and checks this one takes, instead of a `type`.

network:
  regions: The region of each node, as a list that repeats, or the nodes of each region, as a map.
  distances: Round-trip times between your own `regions`, each pair once.
  delay: One-way delay of every link between nodes, added to that of the regions.
  jitter: Varies `delay` by up to this much in either direction.

transaction:
  length: "Number of steps in a transaction, or a range. Default: 1..4."
  reads: "Share of the steps that read. Default: 50%."
  appends: >-
    `alone` makes each append a transaction of its own. Default: `mixed`. With `alone`, all other transactions are
    read-only, so replicas can serve them.

preload:
  keys: Number of keys to write before the run.
  value-size: Size of each preloaded value, such as 4KiB.

check:
  isolation: The isolation level that transactions must have. See `splitbrain list checkers`.
  convergent: The check `convergent`, with a limit on the time to agreement.
  eventual: The check `eventual`, with a limit on the time to agreement.
  available: A limit on the metric `available`, or on `uptime` if there is no partition.
  latency: Limits on p50, p95 and p99, by default before the first fault.

convergent eventual:
  within: The longest time from a heal until the replicas agree.

control:
  target: "The target of the control, if not that of the workload. It gets only the control's settings."
  set: The settings with which the workload should pass.
  config: "The server's options with which the workload should pass. They take precedence over those of its own `config`."
  code: The client with which the workload should pass.
  shell: The commands with which the workload should pass. Each replaces the command of the same name.
  env: The variables with which the workload should pass. Each replaces the variable of the same name.
  command: The test command with which the workload should pass.

transactions:
  weight: "Relative frequency of the transaction. 0 disables it. Default: 1."
  parameters: "A generator for each `:name` in the statements: a range, a list of values, `unique` or `uuid`."
  statements: The statements, in order.

transactions statements:
  sql: One statement. `ROLLBACK` ends the transaction without a commit.
  into: A name for each column of the result. They get the first row, or NULL if there is none.
  rows: A name for the number of rows that the statement returned or changed.
  if: A condition on parameters and earlier results. The statement runs only if it holds.
  delay: A pause before the statement, which makes races likelier.

phase:
  healthy: Run the clients without faults for this long. Begin with `0s` to inject the first fault into an empty cluster.
  faults: Several faults in the same phase.
  for: Duration of a fault phase.
  after: Heal the fault after this long, instead of at the end of the phase.
  settle: "Stop writing and do the final reads, for at most this long. The repair time that `plan -v` shows is added."
  random: A schedule of faults chosen by the seed.
  roles: "`fixed`: leader and follower mean the same nodes for the whole phase."
  repeat: Run this phase, or the group in `phases`, this many times.
  phases: A group of phases to `repeat`.
  rate: >-
    Operations per second per client in this phase, instead of the workload's `rate`. Beside `link`, a value in bit/s is
    the link's bandwidth.

fault:
  for: "Duration of the fault, from its injection. Default: until the end of the phase."

phase fault:
  partition: A network partition. See `splitbrain list faults`.
  from: Delay from the start of the phase until the fault starts.
  rolling: Hit the nodes one at a time, at this interval.
  when: >-
    Start the fault at an event: new-leader, write-elsewhere, `{ log: TEXT }` or `{ file: PATTERN, call: rename }`.
    The run cannot pass if it never occurs.
  until: >-
    End the fault at an event: new-leader, write-elsewhere, others-end, `{ log: TEXT }` or `{ file: PATTERN, call:
    rename }`.

phase fault admin clock delete-pod disk kill link load member name pause pause-clients power-cut restart run stop stutter upgrade:
  node: "The nodes that a fault hits: names, or one, leader, follower, followers, minority, majority or all."

random:
  faults: The faults to draw from, each as a name or as in a phase.
  each: "Duration of each fault, or a range. Default: 5s..15s."
  rest: "Healthy time between two faults, or a range. Default: 2s..5s."

when until:
  event: "The event: new-leader, write-elsewhere or others-end."
  log: Fires when a new line in a node's log contains this text.
  file: >-
    Fires at a `call` on a file that matches this pattern. With a slash it matches the path in the data directory.
    Patterns take `*` and `?`, and `.` is the data directory itself.
  call: >-
    The file system call that a `file` trigger waits for. `create` includes directories and links, `fsync` includes
    `fdatasync` and `msync`, `unlink` includes `rmdir`, and `truncate` includes `O_TRUNC` and `fallocate`. `rename`
    matches either name, and `write` excludes stores to mapped memory.
  at: Whether a `file` trigger fires before the call has an effect (the default) or after it has succeeded.
  nth: "Which matching call fires a `file` trigger, counted per node. Default: 1."
  node: The node or role whose log or files are watched.
  plus: Delay after the event.
  optional: "With `true`, a run may pass although this `when` never fires. A hunt sets it for its crash points."

partition:
  isolate: "Cuts nodes off from all others: one (a random node), leader, follower, clients, a region or names."
  halves: Splits the cluster into two random halves.
  groups: Splits the cluster into the listed groups, or into this number of random groups.
  bridge: Splits the cluster into two halves that both reach this node.
  one-way: Drops packets in one direction only.
  between: Blocks both directions between two lists of nodes. All other links stay up.
  mode: "`drop` (the default) lets senders time out. `reject` sends them a TCP reset or an ICMP error."
  port: Blocks only TCP and UDP packets with this source or destination port. Also a list of up to 16.

one-way:
  from: The nodes whose packets are dropped.
  to: The nodes that do not receive them.

link:
  from: Only the packets that these nodes send.
  delay: One-way delay, so a round trip takes twice as long.
  jitter: Varies the delay by up to this much in either direction. Packets stay in order.
  loss: Percentage of packets that are dropped.
  duplicate: Percentage of packets that are delivered twice.
  reorder: Percentage of packets that are delayed by another 10 ms, so that later ones overtake them.
  corrupt: "Percentage of packets in which one bit is flipped. The receiver's checksum then drops them."
  rate: "Bandwidth limit, such as 10Mbit/s. Packets that would queue for over 200 ms are dropped."
  flaky: A flapping link that starts down, with its `up` and `down` times of at least 100ms.
  hold: "Holds all packets, and releases them in order when the fault ends. Beyond 10,000 per link, they are dropped."
  hang: Connections that are open when the fault starts deliver no more data, even after it ends. New ones work.
  spare-clients: >-
    Affects only the traffic between servers, as in replica lag. Default: false. On an existing cluster, it requires
    `--compose`.
  reset: Percentage of TCP messages that are dropped, with a reset of their connection.
  lost-responses: >-
    Percentage of TCP responses that are lost, retransmissions included. The connection then delivers nothing to the
    caller, and is reset at the heal.
  http-errors: >-
    Percentage of HTTP/1 messages that are replaced by an error for the caller. With `to: clients` the server has executed
    the request, and with `from: clients` it never receives it.
  status: "The status code of `http-errors`, from 400 to 599. Default: 503."
  regions: The region of each node, in node order. The links get the round-trip times between them.
  distances: Round-trip times between your own `regions`, each pair once.
  between: "Affects only the links between these groups of nodes. `all` means every node that is in no other group."
  one-way: Affects only packets from `node`, or from an earlier group of `between` to a later one.
  to: Affects only packets to these nodes, or to `clients`.

kill stop restart pause stutter:
  process: "Affects only this process of the node: `server`, or a name under `beside` in the target."

kill stop restart power-cut:
  wipe: Deletes the node's data directory while it is down.

restart:
  set: >-
    The settings of the target with which the node restarts. It keeps them for the rest of the run, while clients keep
    the initial ones.

power-cut:
  keep: >-
    Percentage of the unsynced data that survives on average, which tears writes. Default: 0%. The same share of the
    journal survives on average, oldest first.
  filesystem: >-
    `ext4` or `xfs` restricts the power cut to the states of that file system. By default it follows XFS if that loses
    more than ext4 can.

stutter:
  still: Duration of each pause.
  every: Interval between the starts of two pauses.

clock:
  jump: Offset of the wall clock. A negative one sets it back.
  strobe: The wall clock jumps ahead by this much and back, repeatedly.
  every: "Interval of `strobe`. Default: 100ms."
  drift: Rate at which the wall clock gains time, in parts per million. A negative one loses time.

disk:
  full: Calls that need more space fail with ENOSPC.
  slow: Delay of each sync and each uncached read.
  errors: "The calls that fail with EIO: read, write or fsync."
  truncate: >-
    Removes the end of the newest file that matches a pattern, permanently. It ignores trailing zeros. Without a size,
    it removes up to half of the file.
  recoverable: The node must start and serve again after `truncate` or `flip`.
  flip: Flips this many bits in the files that match a pattern, permanently.

load:
  processor: Percentage of the time for which the node's CPU is kept busy. You can write `cpu` instead, as the manual does.
  memory: Percentage of the node's 1 GiB of memory that is taken.

member:
  remove: >-
    The node to remove from the cluster. It is added back without data when the fault ends. Meanwhile its clients pause,
    and availability ignores it.
  add: The node to remove and add back immediately, without data.

name:
  of: >-
    The node whose name resolves wrongly. All nodes are affected unless the fault has `node`. Open connections stay
    open.
  answers: "What the name resolves to: `nothing`, or another node."

run:
  command: Shell command run on the node, for at most 30 s. It can use the target's placeholders.
  undo: Shell command run when the fault ends, or `"true"` if there is nothing to undo.

admin:
  operation: The name of an operation in the target's `admin` section.
  to: The next leader, for `transfer-leader`.
