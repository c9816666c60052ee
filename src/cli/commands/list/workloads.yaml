# The headings and lines of `splitbrain list workloads`. Each fits 80 columns.
start here (`splitbrain run NAME --target etcd`):
  register: is it CP or AP? Partitions under reads, writes and `cas`
  set: added elements stay in a set, and removed ones stay out
  counter: every increment is applied exactly once
  queue: no item is lost, delivered twice or reordered
  lock: two clients never hold the same lock
  bank: transfers neither lose nor create money
  list-append: transactions on lists are serializable
  kill: crashes the leader and restarts it
  pause: pauses the leader for longer than an election timeout
  power-cut: cuts the power to all nodes, discarding unsynced data
  slow-links: adds latency and packet loss, then a flapping link
  clock-jump: sets the leader's clock back by 30 s

more data types under network partitions:
  deletes: deleted keys stay deleted
  text: concurrent edits merge without losing or reordering characters
  priority-queue: no job is lost, delivered twice or out of priority order
  log: no message is lost, duplicated, skipped or reordered
  messages: isolates a broker's leader; checks message delivery
  watch: watchers receive every change once and in order
  ids: generated IDs are unique
  names: no name is granted to two clients
  stock: clients never take more than is in stock
  causal: a client that sees a reply also sees what it replies to

more transactions:
  rw-register: transactions on registers are serializable
  isolation: the isolation level of transactions, without faults
  sql: SQL transactions with an invariant; finds write skew

more fault schedules:
  failover: isolates the leader for 60 s
  failover-three-times: isolates the leader three times
  hunt: random partitions, crashes, pauses and restarts
  upgrade: a rolling upgrade with a partition; requires NAME@OLD,NEW
  upgrade-log: the same for logs
  upgrade-queue: the same for queues
  load-spike: recovery from a load spike
  single: registers without faults, also on a single node
  demo: a short version of `register`

latency and regions:
  cost: the latency cost of consistency, without partitions
  regions: client latency with the nodes in three regions
  regions-partition: the CAP verdict of a partition between regions

caches (`--target unbound` or `--target varnish`):
  cache: does a cache without its origin fail, or serve stale data?
  lost-purge: does Varnish stay stale if a partition drops a purge?

application scenarios:
  transfer: is money lost or created, or an account overdrawn?
  tickets: is a ticket sold twice?
  cart: does a cart lose items or bring back removed ones?
  shop: an available cart and a consistent checkout on Cassandra
  likes: is a like lost or counted twice?
  leader: does a job get two leaders?
  order-numbers: do two orders get the same number?
  withdrawals: can clients withdraw more than the balance?
  inventory: is an item oversold?
  seats: is a seat booked twice?
  user-names: do two users get the same name?
  feed: can a client see a reply without its post?
  permissions: can a revoked permission still be read as granted?
  dns-record: does a name still resolve to its old address after an update?
  session: do clients read their own writes, and are reads monotonic?
  moving-clients: do clients behind a load balancer read their own writes?
  replica-lag: do clients read their own writes while replication lags?
  paused-holder: is a lock safe if its holder pauses beyond its lease?

Maelstrom's workloads (choose a program with `--node PROGRAM`):
  echo: every response repeats its request
  lin-kv: a key-value store is linearizable
  broadcast: every acknowledged message reaches every node
  g-set: every element of a grow-only set reaches every node
  g-counter: every node ends with the sum of all increments
  pn-counter: the same with increments and decrements
  unique-ids: no ID is generated twice
  kafka: logs do not lose, duplicate, skip or reorder messages
  txn-list-append: the isolation of transactions on lists
  txn-rw-register: the isolation of transactions on registers

published bugs and documented hazards (`--control` runs what passes):
  findings/etcd-locks: two clients hold one lock
  findings/etcd-leases: a stalled leader revokes renewed leases
  findings/etcd-power-cut: a power cut loses acknowledged writes
  findings/etcd-watch-compaction: a watch misses a compacted deletion
  findings/etcd-watch-future: progress below the start of a watch
  findings/nats-power-cut: a power cut loses acknowledged messages
  findings/nats-kills: repeated crashes lose a whole stream
  findings/seaweedfs-conditional-writes: two clients create one object
  findings/galera: write skew at serializable
  findings/galera-crash: a crash of all nodes loses commits
  findings/cassandra-rows: equal timestamps mix two writes in a row
  findings/cassandra-tombstones: deleted rows come back after a repair
  findings/repeatable-read: lost updates in MySQL and MariaDB
  findings/postgres-serializable: serializable transactions miss updates
  findings/postgres-standbys: standbys expose commits in another order
  findings/confirmed-messages: RabbitMQ's mirrored queues lose messages
  findings/rqlite-snapshot: snapshots are not synced
  findings/redis-empty-restart: an empty primary wipes its replicas
  findings/redis-py-retries: a retried increment counts twice
  findings/drizzle-pool: connection resets drain Drizzle's pool
  findings/obstore-retries: a successful write reports a conflict
  findings/redis-mixed-versions: an upgraded replica does not restart
  findings/sentinel-manual-failover: a forced failover loses writes
  findings/unclean-election: Kafka elects a lagging replica
  findings/redis-aof-zeros: zeros in the AOF stop a node
  findings/cassandra-commitlog: an empty commit log stops a node
  findings/zookeeper-empty-log: an empty log keeps a node from starting
  findings/zookeeper-log-gap: a new leader passes on a gap in its log
  findings/patroni-priority: standbys defer to a demoted leader
  findings/rqlite-full-disk: a follower with a full disk skips writes
  findings/pysyncobj-power-cut: a power cut loses acknowledged writes
  findings/zookeeper-torn-write: a node does not start after a torn write
  findings/sqlite-journal: a power cut undoes a commit
  findings/leveldb-full-disk: synced writes after a full disk are lost
  findings/tinydb-torn-write: a power cut damages synced values
  findings/lowdb-power-cut: a power cut loses unsynced writes

new bugs, not reported upstream (see docs/findings.md for their controls):
  findings/zookeeper-full-disk: writes after a full disk are lost
  findings/zookeeper-unsynced-log: a crash and a power cut leave a gap
  findings/leader-transfer: stale reads in rqlite after a handover
  findings/nats-deposed-leader: a deposed leader does not catch up
  findings/nats-no-leader: a stream has no leader after a power cut
  findings/galera-prepare: part of a transaction is committed
  findings/pysyncobj-snapshot: uncommitted writes are acknowledged
  findings/jgroups-raft-reads: an isolated leader acknowledges writes
  findings/knex-timeout: Knex commits half a transaction

schedules of `splitbrain audit` (each also runs alone, with `--target NAME`):
  audit/clean-partitions: isolates a follower, then the leader
  audit/partial-partition: one node reaches both sides of a partition
  audit/one-way-partitions: drops what the leader sends, then what it receives
  audit/slow-election: isolates the leader while all links are slow
  audit/late-packets: mutes the leader and delays what it receives
  audit/pause-leader: pauses the leader and resumes it in isolation
  audit/kill-leader: kills the leader and restarts it after a failover
  audit/kill-all: kills all nodes at once
  audit/clock-skew: sets one node's clock back, then forward
  audit/clock-jump: isolates the leader and sets its clock back
  audit/power-cut: cuts the power to all nodes at once
  audit/leadership-transfer: a leader with slow links hands over
  audit/membership-change: removes a follower and adds it back without data
  audit/rolling-restart: restarts the nodes one at a time
  audit/isolate-services: partitions each service from all others
  audit/slow-services: delays the packets of each service
  audit/reset-services: resets connections of each service
  audit/mute-services: loses responses to and from each service
  audit/pause-services: pauses each service
  audit/kill-services: kills each service
  audit/skew-services: sets the clock of each service forward
  audit/power-cut-services: cuts the power to each service
  audit/restart-services: stops and restarts each service
  audit/api-server-partition: partitions the leader's pod from the API server
  audit/delete-leader: deletes the leader's pod

variants that recipes and commands use (prefer `register`, which adapts):
  register-without-cas: no compare-and-set, and no leader is required
  register-without-primary: for leaderless targets
  register-primary-without-cas: no compare-and-set; isolates only the leader
  register-replica-first: isolates a follower, then the leader
  register-light: no compare-and-set, at a low rate
  register-many-keys: many keys at a low rate, to avoid contention
  demo-without-cas: the demo for leaderless modes
  up: the light load of `splitbrain up`
