# yaml-language-server: $schema=../schema.json
driver: cassandra
about: wide-column store without a leader; consistency levels one, two, quorum, all and serial (Paxos)
nodes: "{n}"
private-tmp: true
operations: [read, write, delete]
failover: false
failover-allowance: 5s
diverges: [kill, power-cut]          # unsynced writes and hints are gone until a repair
repair-time: 30s                     # hints are delivered every 10 s
max-value-size: 1MB  # a mutation has at most half a commit log segment
warm-up: 10s                         # JIT warm-up
primary: false
settings:
  n: [3, 4, 5, 7, 3 to 9]            # nodes
  replicas: [all, 1, 2, 3, 4, 5]     # replication factor of each data center, at most its nodes
  datacenters: [1, 2]                # 2: odd nodes are in dc1, even nodes in dc2
  read: [quorum, one, two, all, serial, local-quorum]   # read consistency level
  write: [quorum, one, two, all, serial, local-quorum]  # write consistency level; serial: a lightweight transaction
  hints: ["true", "false"]           # hinted handoff
  gc-grace: [864000, 5, 0 to 8640000]  # gc_grace_seconds of the registers: how long tombstones are kept
  columns: ["1", "2"]                # 2: each write sets two columns to the same value
  times: [microseconds, milliseconds]     # precision of client timestamps; the latest wins
  ignore-replay-errors: ["false", "true"]  # true: a node starts although it cannot read a commit log
  timers: [short, vendor]        # vendor: the default timeouts of the server and of TCP
when:
  - { setting: { hints: "false" }, diverges: true, repair-time: 0s }
  - { setting: { gc-grace: 0 to 5 }, diverges: true }  # hints expire with the tombstones
  - { setting: { columns: "2" }, operations: [read, write], requires: { write: [quorum, one, two, all, local-quorum] } }
  # Lightweight transactions are not ordered with plain writes.
  - { setting: { write: serial }, operations: [read, write, cas, delete], warm-up: 20s }
  - { setting: { read: serial }, requires: { write: serial } }
  - setting: { replicas: 1, datacenters: 1 }
    requires: { read: [quorum, one, all, serial, local-quorum], write: [quorum, one, all, serial, local-quorum] }
  - { setting: { replicas: 4 }, requires: { n: 4 to 9 } }
  - { setting: { replicas: 5 }, requires: { n: 5 to 9 } }
  - { setting: { timers: vendor }, sysctl: {}, failover-allowance: 25s }
claim:
  verdict: [AP, CP]
  says: "AP with last write wins; tunable to CP by consistency level"
  vendor: "eventual consistency, tunable; the latest timestamp wins"
matrix:
  # Linearizable only because all clients share one clock, and the latest timestamp wins.
  - expect: CP
    workload: register-without-cas
    alone: true
    audit: true
    note: with synchronised clocks
    counterexample: stale reads with clock skew
  - set: { read: one, write: one }
    expect: AP
    workload: register-without-cas
    alone: true
    vendor-default: true
    guarantee: eventual
  - set: { read: one, write: one, hints: "false" }
    expect: AP
    workload: register-without-cas
    alone: true
  - set: { read: all, write: all }
    expect: C-halts
    workload: register-without-cas
    alone: true
    note: with synchronised clocks
    counterexample: stale reads with clock skew
  - { set: { read: serial, write: serial }, expect: CP, workload: register-many-keys, alone: true, guarantee: linearizable }
needs:
  # Cassandra 5.0 installs a security manager, which Java 18 and later reject.
  - { program: java@11-17, debian: default-jre-headless }
  - program: "{tools}/lib/cassandra-5.0.6"
    maven:
      dependencies: ["org.apache.cassandra:cassandra-all:5.0.6"]
      checksum: "sha256:ca24b0e8547b5bc7101daf8d43396be10b4df0cc4aaf2687425d1184e18f0cbf"
lists:
  seeds: { each: "{ip}", join: "," }
  addresses: { each: "{ip}", join: " " }
sysctl:
  # With few retransmissions, a partitioned connection fails and is reopened right after the heal.
  net.ipv4.tcp_retries2: 4
  net.ipv4.tcp_syn_retries: 1
files:
  cassandra.yaml: |
    cluster_name: splitbrain
    num_tokens: 1
    partitioner: org.apache.cassandra.dht.Murmur3Partitioner
    data_file_directories: [{data}/data]
    commitlog_directory: {data}/commitlog
    hints_directory: {data}/hints
    saved_caches_directory: {data}/saved_caches
    cdc_raw_directory: {data}/cdc_raw
    commitlog_sync: periodic
    commitlog_sync_period: 10000ms
    commitlog_segment_size: 4MiB
    commitlog_disk_access_mode: legacy
    listen_address: {ip}
    rpc_address: {ip}
    # Puts the coordinator's own replica first; SimpleSnitch does not.
    endpoint_snitch: GossipingPropertyFileSnitch
    auto_bootstrap: false
    seed_provider:
      - class_name: org.apache.cassandra.locator.SimpleSeedProvider
        parameters: [{{ seeds: "{seeds}" }}]
    hinted_handoff_enabled: {hints}
    hints_flush_period: 1000ms
    # Needs fewer round trips per transaction than the default variant.
    paxos_variant: v2
    read_request_timeout: 1000ms
    write_request_timeout: 1000ms
    cas_contention_timeout: 1000ms
    request_timeout: 2000ms
    phi_convict_threshold: 5
    concurrent_reads: 8
    concurrent_writes: 8
    memtable_heap_space: 64MiB
    memtable_offheap_space: 64MiB
    file_cache_size: 32MiB
    key_cache_size: 4MiB
    networking_cache_size: 16MiB
    auto_snapshot: false
  logback.xml: |
    <configuration>
      <appender name="log" class="ch.qos.logback.core.ConsoleAppender">
        <encoder><pattern>%d %-5level %logger{{0}} %msg%n</pattern></encoder>
      </appender>
      <root level="INFO"><appender-ref ref="log"/></root>
    </configuration>
  jvm.options: |
    -Xms256m -Xmx256m -Xss256k
    -XX:+AlwaysPreTouch
    -XX:+UseSerialGC
    -XX:TieredStopAtLevel=1
    -XX:MaxDirectMemorySize=256m
    -Djava.net.preferIPv4Stack=true
    -Djdk.attach.allowAttachSelf=true
    -Dio.netty.tryReflectionSetAccessible=true
    --add-exports java.base/jdk.internal.misc=ALL-UNNAMED
    --add-exports java.base/jdk.internal.ref=ALL-UNNAMED
    --add-exports java.base/sun.nio.ch=ALL-UNNAMED
    --add-exports java.management.rmi/com.sun.jmx.remote.internal.rmi=ALL-UNNAMED
    --add-exports java.rmi/sun.rmi.registry=ALL-UNNAMED
    --add-exports java.rmi/sun.rmi.server=ALL-UNNAMED
    --add-exports java.sql/java.sql=ALL-UNNAMED
    --add-opens java.base/java.lang.module=ALL-UNNAMED
    --add-opens java.base/jdk.internal.loader=ALL-UNNAMED
    --add-opens java.base/jdk.internal.ref=ALL-UNNAMED
    --add-opens java.base/jdk.internal.reflect=ALL-UNNAMED
    --add-opens java.base/jdk.internal.math=ALL-UNNAMED
    --add-opens java.base/jdk.internal.module=ALL-UNNAMED
    --add-opens java.base/jdk.internal.util.jar=ALL-UNNAMED
    --add-opens java.base/sun.nio.ch=ALL-UNNAMED
    --add-opens java.base/java.io=ALL-UNNAMED
    --add-opens java.base/java.nio=ALL-UNNAMED
    --add-opens java.base/java.lang=ALL-UNNAMED
    --add-opens java.base/java.lang.reflect=ALL-UNNAMED
    --add-opens java.base/java.util=ALL-UNNAMED
    --add-opens java.base/java.util.concurrent=ALL-UNNAMED
    --add-opens java.base/java.util.concurrent.atomic=ALL-UNNAMED
    --add-opens jdk.management/com.sun.management.internal=ALL-UNNAMED
    -Dcassandra.ring_delay_ms=2000
    -Dcassandra.skip_wait_for_gossip_to_settle=0
    -Dcassandra.consistent.rangemovement=false
    -Dcassandra.superuser_setup_delay_ms=0
    -Dcassandra.available_processors=2
    -Dcassandra.commitlog.ignorereplayerrors={ignore-replay-errors}
    -Dcassandra.config=file://{data}/cassandra.yaml
    -Dcassandra.storagedir={data}
    -Dcassandra.logdir={data}
    -Dlogback.configurationFile=file://{data}/logback.xml
    -Dcassandra.jmx.local.port=7199
    -Dcassandra-foreground=yes
  admin/nodetool: |
    exec java @{data}/jvm.options -Xms16m -XX:-AlwaysPreTouch -Duser.home={data} \
      -cp '{tools}/lib/cassandra-5.0.6/*' org.apache.cassandra.tools.NodeTool "$@"
start: >
  printf 'dc=dc%s\nrack=rack1\n' $(( ({index} - 1) % {datacenters} + 1 )) > {data}/cassandra-rackdc.properties;
  exec java @{data}/jvm.options -cp '{data}:{tools}/lib/cassandra-5.0.6/*'
  org.apache.cassandra.service.CassandraDaemon
options:
  cassandra:
    syntax: yaml
    file: cassandra.yaml
    reserved: [cluster_name, partitioner, "*_directory", "*_directories", "*_address", "*_interface", "*_port",
      "*_port_ssl", seed_provider, endpoint_snitch, auto_bootstrap, initial_token, "allocate_tokens_*",
      "*authenticator*", "*authorizer*", "role_manager*", "*encryption_options.*", crypto_provider,
      "*_logging_options.*", "*_class_name", start_native_transport, "jmx_server_options.*", "cassandra.*"]
    # The names before 4.1. The server rejects a file that has both names of an option.
    aliases: { "*_in_ms": "*", "*_in_kb": "*", "*_in_mb": "*" }
    excludes: { commitlog_sync=batch: commitlog_sync_period, commitlog_sync=group: commitlog_sync_period }
    settings: { hinted_handoff_enabled: hints }
    sets: { cassandra.ring_delay_ms: 2000, cassandra.skip_wait_for_gossip_to_settle: 0,
      cassandra.consistent.rangemovement: false }
    vendor: { num_tokens: 16, commitlog_sync: periodic, commitlog_sync_period: 10000ms, commitlog_segment_size: 32MiB,
      commitlog_disk_access_mode: legacy, paxos_variant: v1, cas_contention_timeout: 1000ms, concurrent_reads: 32,
      concurrent_writes: 32, auto_snapshot: true, endpoint_snitch: SimpleSnitch, auto_bootstrap: true,
      cassandra.ring_delay_ms: 30000, cassandra.skip_wait_for_gossip_to_settle: -1,
      cassandra.consistent.rangemovement: true }
    timers: { read_request_timeout: 5000ms, write_request_timeout: 2000ms, request_timeout: 10000ms,
      hints_flush_period: 10000ms, phi_convict_threshold: 8 }
record: { clients: [read, write] }
remedies:
  - symptom: stale-reads
    behaviour: Cassandra documents that a read can miss a write unless their replicas overlap
    source: https://cassandra.apache.org/doc/latest/cassandra/architecture/dynamo.html
    setting: read
    from: one
    to: quorum
    with: { write: quorum }
    effect: prevents
    caveat: That holds only while the clocks agree, and for writes below `quorum` only after a repair of every node. A repair later than `gc_grace_seconds` can restore deleted data
    price: a minority serves no requests
  - symptom: stale-reads
    when: { read: quorum }
    behaviour: Cassandra documents that a read can miss a write unless their replicas overlap
    source: https://cassandra.apache.org/doc/latest/cassandra/architecture/dynamo.html
    setting: write
    from: one
    to: quorum
    effect: prevents
    caveat: That holds only while the clocks agree, and for earlier writes only after a repair of every node. A repair later than `gc_grace_seconds` can restore deleted data
    price: a minority accepts no writes
  - symptom: lost-writes
    at: all-nodes
    faults: [kill, power-cut]
    behaviour: Cassandra documents that it acknowledges writes before a periodic commit log is synced
    source: https://cassandra.apache.org/doc/latest/cassandra/architecture/storage-engine.html
    option: commitlog_sync
    from: periodic
    to: batch
    effect: prevents
    caveat: Also remove `commitlog_sync_period`, or `commitlog_sync_period_in_ms` before 4.1, or the node does not start
    price: every write waits for the disk
errors:
  - "^# A fatal error has been detected by the Java Runtime"
  - "^java.lang.AssertionError"
  - "^Caused by: java.lang.AssertionError"
  - "^Exception in thread **java.lang.AssertionError"
  - "JVM state determined to be unstable"
  - "Exiting due to error while processing commit log"
# `transport.Client` is a CQL console that ships with the server. The table is created once the
# first node knows all others. A busy node may time out and still create it.
prepare: >
  set -- {addresses}; first=$1;
  factor() {{ [ {replicas} != all ] && [ {replicas} -lt $1 ] && echo {replicas} || echo $1; }};
  half=$(( {nodes} / 2 )); replicas="'dc1': $(factor {nodes})";
  [ {datacenters} = 1 ] || replicas="'dc1': $(factor $(( {nodes} - half ))), 'dc2': $(factor $half)";
  console() {{ printf '%s\n' STARTUP "$@" | java -Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1
  -cp '{tools}/lib/cassandra-5.0.6/*' org.apache.cassandra.transport.Client $first 9042 4; }};
  for attempt in $(seq 60); do
  known=$(console 'QUERY SELECT status_with_port FROM system_views.gossip_info' | grep -c NORMAL);
  [ "$known" = $# ] && break; sleep 2; done;
  for attempt in $(seq 5); do
  console "QUERY CREATE KEYSPACE IF NOT EXISTS splitbrain WITH replication =
  {{'class': 'NetworkTopologyStrategy', $replicas}}"
  'QUERY CREATE TABLE IF NOT EXISTS splitbrain.registers
  (key text PRIMARY KEY, value text, nothing boolean) WITH gc_grace_seconds = {gc-grace}'
  'QUERY SELECT key FROM splitbrain.registers' | grep ROWS && exit; done; exit 1
admin:
  flush: sh {data}/admin/nodetool flush splitbrain
  snapshot: sh {data}/admin/nodetool snapshot splitbrain
  # A major compaction only merges what has been flushed.
  compact: sh {data}/admin/nodetool flush splitbrain && sh {data}/admin/nodetool compact splitbrain
  repair: sh {data}/admin/nodetool repair --full splitbrain
version: >
  ls {tools}/lib/cassandra-5.0.6 | sed -n 's/^cassandra-all-\(.*\)\.jar$/\1/p'
