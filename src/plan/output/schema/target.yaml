# The descriptions of the fields of a target file, which editors show on hover and in completions.
#
# Each group is headed by the fields that contain it. `recipe` is the top level of a target that
# splitbrain starts, and `attached` that of an existing cluster. yaml/sections.yaml has the drivers' sections.

recipe attached when:
  driver: The driver, or a built-in target whose driver and requests are reused.
  about: One-line description of the target.
  access: "How nodes are reached: sandbox (the default), local, namespace, docker, ssh or kubernetes."
  storage: The services that hold the data behind a front end, as one list per replica group. `[]` means none.
  roles: "The roles of each node or service: `votes`, `data` and `clients`. Default: as the cluster reports them, or else all three for a database node."
  operations: "The register operations that the target supports. Default: the driver's."
  failover-allowance: "Time after the start of a partition that does not count against availability. Default: 5s."
  failover: "`false` if no node ever takes over from an isolated leader. A run then does not wait for that."
  rate: The most operations per second of all clients, for workloads whose rate is not fixed.
  timeout: The least timeout of an operation, for workloads that adapt or omit theirs.
  observe-failed-cas: "Whether a compare-and-set mismatch means that the value differed. Default: the driver's."
  private-tmp: "Whether each node has a /tmp of its own. Default: false."
  sharded: "Whether the keys are divided among several leaders. `plan` then says what that means for faults and limits. Default: false."
  warm-up: "Duration of the unrecorded operations before the first phase. Default: 1s."
  diverges: "`true`, or the faults after which replicas stay different by design."
  repair-time: How long replicas may take to catch up. It is added to the workload's `settle`.
  replica-reads: "`false` if the driver cannot read a node's local replica. Ordinary reads are then compared, and the summary says so."
  leader-reads: The values of the setting `read`, besides `primary` and `leader`, with which the leader serves every read.
  max-value-size: "The largest `value-size` that the database accepts. Default: no limit."
  primary: "`false` if the cluster has no leader, or a command that finds it. Default: the driver finds it."
  claim: What textbooks and the vendor say of the system, shown by `splitbrain matrix`.
  matrix: The settings that `splitbrain matrix` tests, with their expected results.
  user: Database user name.
  password: "Database password: a string, `{ env: NAME }` or `{ file: PATH }`."
  tls: TLS options for database connections.

recipe attached when services:
  errors: Strings that fail the run if they occur in a log, such as a panic message.

recipe when services:
  nodes: Number of nodes, or "{NAME}" for the value of a setting.
  extends: A built-in target or a target file that this file changes. {inherited} in a command or file is the inherited text.
  programs: With `extends`, programs to run in place of those in the inherited `needs`, each as a name or a path.
  flags: Further arguments of the server, as a list or a string. Appended to `start`, unless the target uses {flags}.
  setup: Shell command run once outside the nodes, before any starts. It can leave files in {shared}.
  after-start: Shell command run on each node after its first start, and retried until it succeeds.
  config: "The server's own options by the vendor's names, the path or the text of its configuration file, or a list of these. A key that names a node or a service of `options` holds the options of that."
  options: How each server of the target takes options, so that `config` works.
  hunt: Stress settings that `splitbrain hunt` draws, and faults that it leaves out.
  services: Different kinds of node by name, in place of `nodes` and `start`. `driver` is then optional.
  compose: >-
    A Compose file that describes the services, or a list of files to merge. Only a single file gets its override
    file by default.
  profiles: "The Compose profiles to enable. Default: COMPOSE_PROFILES."
  env-file: "Files with the variables of the Compose file. Default: its `.env`."
  without: The services of the Compose project to leave out. `--without` adds to them.
  service: The services that the driver connects to, each as NAME or NAME:PORT. By default, those with the name or port of its database.
  settings: The values that `--set` can choose for each setting. The first is the default.
  record: The options that a run records, by entry of `options` or under `driver`, and the settings of the `clients`.
  failover-timers: The recorded options that decide how long a run waits for a failover. Without them, it waits 90 s.
  remedies: The behaviours that the vendor documents, each with the setting that changes it. A failure that matches one names it, and `hunt` skips its faults.
  bootstrap-settings: The settings that a server ignores once it has data. A `restart` without `wipe` cannot change them.
  when: Overrides that apply to certain settings. Later entries win.
  needs: Required programs, and where `splitbrain targets install` gets them.
  lists: Placeholders that join one string per node, such as a list of peers.
  version: Shell command that prints the server's version.
  versions: How to install and run the version that `--target NAME@VERSION` selects.
  keeps-data: "Whether a node keeps its data across a restart. Default: true."
  names: Whether nodes look each other up by name. Required for `name` faults.
  environment: Environment variables of each node's processes.
  sysctl: Kernel parameters of each node's network namespace.
  files: Files to write into each node's data directory before it starts.
  start: >-
    Shell command that runs a node's server in the foreground. Placeholders include {ip}, {node}, {data} (its data
    directory) and {target-dir} (the directory of this file).
  image: >-
    The image that each node runs: a name in the local Docker or Podman engine, or the path of a `docker save`
    archive or an OCI layout.
  entrypoint: Replaces the image's ENTRYPOINT and discards its CMD. A list, or a string to split.
  command: Replaces the image's CMD. A list, or a string to split.
  run-as: "The user of the node's processes, as USER[:GROUP]. Default: the image's USER, or root."
  working-dir: "The working directory in the image. Default: the image's WORKDIR."
  stop-signal: "The signal that a `stop` fault sends to the server's main process. Default: the image's STOPSIGNAL, or SIGTERM for all processes."
  init: "Whether PID 1 of the container forwards signals and reaps orphans. Default: false."
  volumes: Volumes and bind mounts, as [SOURCE:]TARGET[:ro]. Host files are never written.
  tmpfs: Directories of the container that are empty at every start.
  recover: Shell command run on the first node before a restart after all nodes stopped.
  beside: Further processes on each node, started in this order before the server.
  restart: "Whether processes that exit by themselves are restarted. Default: false."
  in-turn: Start each node only when the previous one is ready. Requires `ready`.
  prepare: Shell command run once after all nodes have started, before the `ready` probe.
  listens: Port on which every node must listen before `prepare` runs.
  ready: "Readiness probe for each node. Default: wait until clients get responses."
  members: Shell commands for membership changes. Required for `member` faults.
  admin: Shell commands for `admin` faults, by the name of the operation.

services:
  replicas: "Number of nodes. Default: 1."
  depends-on: Services that must be ready, or setup jobs that must finish, before it starts.
  job: Whether it is a setup job, which exits with 0 before the workload starts.
  ports: TCP ports that it listens on. `8080:80` also publishes one on the command's localhost.
  aliases: Further host names for its replicas.

when:
  setting: The values of settings with which this entry applies.
  node: The nodes to which this entry applies. It may then have `start`, `flags`, `files`, `environment` and `ready`.
  requires: The values that other settings must then have.
  range: "The versions with which this entry applies, such as `3.6` or `3.5.8..`. Default: all."

versions:
  programs: The files of a build, the server first. They replace the entries of `needs` with these names.
  conda: The conda-forge package of the server.
  go: The Go module of the server.
  maven: The Maven artifact of the server, as GROUP:ARTIFACT.
  pypi: The PyPI package of the server.
  with: Further packages, in which {version} is the server's. For Go, the main package.
  supported: The versions that the target can run, such as `7.0.0..`. The lower bound must be a complete version.
  replaces: Further entries of `needs` that a build makes unnecessary.
  upgrades: The supported rolling upgrades besides patch releases, from one range of versions to another.
  reported: "Shell command that prints the version of a node's running server. Default: the driver asks."
  when: Changes to the target for some versions, merged as with `extends`.

lists:
  each: The text for one node, with placeholders such as {node}, {index} and {ip}.
  join: The separator between two nodes.
  except: "The node that the list leaves out: the first, or the one that uses the list."

primary:
  command: Shell command run on this host for each node. Its output is the leader's name or address.
  contains: The node is the leader if the command's output contains this text.

ready:
  http: "URL that responds with status 200 when the node is ready, or a path at `http://{address}`."
  url: Another name for `http`.
  command: Shell command that exits with 0 when the node is ready.
  contains: Text that the response or the output must contain.
  within: "Time limit for a node to become ready. Default: 30s."

members:
  remove: Shell command that removes {node}. It runs on another node, whose address is {at}.
  add: Shell command that adds {node} before it starts. It runs on another node, whose address is {at}.
  start: Replaces `start` for the new member's first start. {start} is the usual command, {added} the output of `add`.

admin:
  command: Shell command that waits for the operation, and exits with 0 only if it succeeded.
  node: "Where it runs if the workload names no node. Default: leader, or one without a leader."

needs:
  program: A program on PATH, or a path, which may start with {tools}/.
  or: Another program that makes this one unnecessary.
  for: Needed only for `member` and `admin` faults.
  debian: The Debian package that has it.
  go: The Go module from which it is built.
  maven: The Maven artifacts whose jars fill the directory, with their dependencies.
  npm: The npm package that has it.
  conda: The conda-forge package that has it.
  pypi: The PyPI package that fills the directory, without its dependencies.
  install: Installation instructions for the user, if splitbrain cannot install it.

go:
  module: The module's path.
  package: "Import path of the main package. Default: the module."
  main: The text of a main.go, if the module has no program.

maven:
  dependencies: The artifacts, each as GROUP:ARTIFACT:VERSION.
  managed: Artifacts that override the versions of transitive dependencies.

npm:
  before: Dependencies are resolved as of this date, YYYY-MM-DD.

conda:
  build: The build string, which is specific to one platform.

npm conda pypi:
  package: The package's name.

go npm conda pypi:
  version: The exact version.

go maven npm conda pypi:
  checksum: Pins the download. Without it, `splitbrain targets install` prints the value and installs nothing.

hunt:
  stress: Values of settings that keep the guarantees but exercise rare code.
  truncate: Patterns of the files whose tail one node can lose and still recover.
  exclude: The earlier spelling of the entries of `remedies` that have `faults` and no `symptom`.

exclude:
  faults: The names of the faults that `hunt` skips.
  setting: "They are skipped only with these settings. Default: always."
  because: The reason, which `hunt` prints.

failover-timers:
  detection: The options that delay the first attempt at a failover, each with the time that one unit of its value adds.
  retry: The same for the time from the first attempt to the second.
  requires: The values that recorded options must have for these timers to apply.
  allowed: The time until the first attempt that `failover-allowance` includes. On an existing cluster, any excess lengthens the allowance.

remedies:
  symptom: The failure that it explains. An entry with `faults` may omit it, and then only `hunt` uses the entry.
  at: "Where the stale reads occur. The default is a lagging replica or a replaced leader, and `all-nodes` adds the current leader. With lost writes, `all-nodes` requires a fault of all nodes at once."
  faults: "The kinds of fault that lose the writes. `hunt` skips them, unless `at` is `all-nodes`. Default: a failover in a partition."
  when: The values that other settings must have.
  behaviour: What the vendor documents, as a sentence without its full stop.
  source: Where the vendor documents it.
  keeps: For anomalies, the isolation level that the vendor promises despite them. If a run violates it, the entry does not apply.
  setting: The setting that changes it, or `@version` for a bug that another release fixes. Omit it if the target has none.
  option: In place of `setting`, an option of the server that `--config` changes. It must be in `record`, or in `vendor` of `options`.
  from: The values of the setting that allow the behaviour. `unset` stands for a setting of the clients without a value.
  to: The value to propose.
  with: The values of other settings that `to` needs.
  disables: The values of other settings that have no effect beside `from`. `plan` warns of them.
  reaches: For anomalies, the isolation level that holds with `to`.
  effect: Whether that value prevents the symptom or only bounds it.
  caveat: What that value does not achieve and what makes the change safe, without the last full stop. Every summary prints it.
  price: What that value costs.
  apply: "How to change the server's option on an existing cluster. Default: to read `source` first."
  apply-in-container: Replaces `apply` if the servers run in containers.

claim:
  verdict: How textbooks classify the system, or a list if that depends on the configuration.
  says: The textbooks' claim in a few words.
  vendor: What the vendor's documentation promises.
  product: The server that runs, if the target is named after another one.

matrix:
  set: The row's settings.
  expect: The verdict that the design should get, or a list if a race decides.
  workload: "A built-in workload. Default: register."
  alone: "Whether no other row may run at the same time. Default: false."
  audit: Whether `matrix --only audit` audits the row.
  vendor-default: Whether the row's settings are the vendor's default.
  guarantee: The consistency model that the vendor documents for these settings, or `durable`.
  note: A short qualification of the verdict, or of the promised isolation level.
  loses: Whether the row's runs allow lost writes. It has no effect on other runs.
  counterexample: A known violation that the row's workload does not show.
  promises: The isolation level that the system documents. The row is then measured without partitions.
  called: The system's own name for that isolation level.

attached:
  nodes: The name and address of each node.
  supporting: Services that take part in faults but have no clients, such as sentinels, each with a list of nodes.
  applications: Programs, containers or hosts that use the cluster and take no part in its failovers.
  start-commands: The command that starts a plain process again after a fault, by the name or address of its node.
  clients: "Where clients run: outside the cluster, or beside each node in its namespace."
  ssh: "SSH options for all nodes, with `access: ssh`."
  docker: "Container engine options, with `access: docker`."
  kubernetes: "The pods, with `access: kubernetes`. With `--kube`, the defaults of its options."

ssh:
  host: "The host to log in to. Default: the node's address."
  user: "The login name. Default: from your ssh configuration."
  port: "The ssh port. Default: from your ssh configuration."
  key: Path of the private key.
  jump: A jump host, as [USER@]HOST.
  known-hosts: Path of the file with the host keys, which are always checked.
  sudo: "Whether commands run with sudo. Default: true, unless the user is root."

kubernetes:
  pods: "The database pods: `KIND/NAME` or a label selector, optionally with `:PORT`."
  context: The context in the kubeconfig.
  namespace: The namespace of the pods.
  container: "The container that runs the database. Default: the only one, or the one that declares the port."
  supporting: "Other pods that take part in faults, each as `PODS` or `PODS@NAMESPACE`."
  operator: "The operator that manages the database pods, as `PODS` or `PODS@NAMESPACE`. It takes part in faults."
  agent-image: The image of the node agent.
  allow-delete: Whether `delete-pod` is allowed.

docker:
  socket: Path of the Docker or Podman socket.

options:
  syntax: The syntax of the server's configuration files.
  like: A built-in target whose first service supplies `syntax`, `reserved` and `repeatable`.
  file: The entry of `files` that gets the options. Without it and `apply`, they are appended to `flags`.
  under: The path of the options in a nested file.
  apply: A shell command that sets an option at run time. The name and the value are appended.
  names: The only options that the service has. `config` sends these to it without naming it.
  reserved: The options that `config` cannot change. `*` stands for any text.
  overridden: Reserved options, each with the setting by which clients override it.
  hints: Reserved options, each with the advice that its error gives.
  repeatable: The options that may occur on several lines.
  cluster-wide: "Whether the cluster stores one value of each option for all nodes. Default: false."
  aliases: Other names of options, each with the name that the target uses.
  excludes: NAME=VALUE pairs, each with an option of the target that the server rejects in combination with it.
  outside: The names by which a whole file differs from the part at `under`.
  variables: The prefix of the environment variables that the server reads in place of flags.
  nanoseconds: The flags whose durations are numbers of nanoseconds in a YAML file.
  standbys: The options whose values list standbys by name.
  memory: The options that size the server's memory, each with the unit of a plain number.
  settings: Options, each with the setting that controls it.
  sets: The values that the target gives to options outside `file` and `start`.
  vendor: The vendor's defaults of the options that the target sets.
  timers: The vendor's defaults of the timers that the target shortens. `--set timers=vendor` restores them.
  assumes: The other timers on which `failover-allowance` depends, with the values that it assumes.
  read-back: A shell command that prints the running server's options as JSON or NAME=VALUE lines.
  unknown: "What happens to an option that the server does not know. Default: rejected."

read-back:
  log: The text in a node's log after which the server lists its options.
  ignored: The text of the log lines that name an ignored option as NAME=VALUE.
