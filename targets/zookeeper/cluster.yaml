# yaml-language-server: $schema=../schema.json
driver: zookeeper
about: ZAB; writes need a majority, and reads are served by the client's node
nodes: "{n}"
private-tmp: true
operations: [read, write, cas]
failover-allowance: 7s                # allows two failed elections; see README.md
max-value-size: 1MB  # jute.maxbuffer
warm-up: 10s                         # JIT warm-up
settings:
  read: [local, sync, confirmed] # sync: sync before each read; confirmed: confirmed by a majority
  snap-count: ["100000", "100", 10 to 1000000]  # transactions between two snapshots, and per log file
  preallocation: ["65536", "64", 16 to 65536]  # KiB by which a log file grows
  n: [3, 4, 5, 7, 3 to 9]        # nodes
  timers: [short, vendor]        # vendor: the default timeouts of the server and of TCP
  observers: ["0", "1", "2"]     # how many of the last nodes are observers, which do not vote
when:
  - { setting: { timers: vendor }, sysctl: {}, failover-allowance: 45s }
  - { setting: { observers: "2" }, requires: { n: 4 to 9 } }
  - setting: { observers: ["1", "2"] }
    # The file is edited once and synced, because a power cut could otherwise leave it empty.
    start: >
      grep -q ':observer$' {data}/zoo.cfg || for id in $(seq $(({nodes} - {observers} + 1)) {nodes});
      do sed -i "/^server.$id=.*:3888$/s/$/:observer/" {data}/zoo.cfg && sync {data}/zoo.cfg {data}; done;
      {inherited}
claim:
  verdict: CP
  says: "CP: linearizable, one leader"
  vendor: "linearizable writes, sequentially consistent reads"
matrix:
  # An isolated follower serves stale reads for two seconds.
  - set: { read: local }
    expect: neither
    workload: register-replica-first
    vendor-default: true
    guarantee: sequential
  # A deposed leader completes a sync without a quorum until it steps down.
  - set: { read: sync }
    expect: [CP, neither]
    audit: true
    counterexample: stale reads at a deposed leader
  - { set: { read: confirmed }, expect: CP, alone: true, audit: true }
hunt:
  stress: { snap-count: "100", preallocation: "64" }
needs:
  - { program: java, debian: default-jre-headless }
  - { program: /usr/share/java/zookeeper.jar, or: zkServer.sh, debian: libzookeeper-java }
  - { program: bash, debian: bash }
versions:
  maven: org.apache.zookeeper:zookeeper
  # The artifact leaves these to the distribution.
  with: ["io.dropwizard.metrics:metrics-core:4.1.12.1", "org.xerial.snappy:snappy-java:1.1.10.5",
         "org.slf4j:slf4j-api:1.7.36", "org.slf4j:slf4j-simple:1.7.36"]
  supported: "3.6.0.."
  programs: zookeeper-*.jar
  replaces: zkServer.sh
  # https://cwiki.apache.org/confluence/display/ZOOKEEPER/ReleaseManagement
  upgrades: { "3.6": "3.7..3.8", "3.7": "3.8..3.9", "3.8": "3.9", "3.9": "3.10" }
  when:
    - { range: "3.10..", needs: [{ program: java@17-99, debian: default-jre-headless }] }
lists:
  servers: { each: "server.{index}={ip}:2888:3888", join: "\n" }
sysctl:
  # With few retransmissions, a partitioned connection fails and is reopened right after the heal.
  net.ipv4.tcp_retries2: 4
  net.ipv4.tcp_syn_retries: 1
files:
  # initLimit: ticks that a new leader waits for a majority before the next election.
  zoo.cfg: |
    tickTime=500
    initLimit=3
    syncLimit=4
    dataDir={data}/zookeeper
    clientPort=2181
    clientPortAddress={ip}
    snapCount={snap-count}
    preAllocSize={preallocation}
    maxClientCnxns=0
    4lw.commands.whitelist=srvr,conf
    admin.enableServer=false
    {servers}
  zookeeper/myid: |
    {index}
# The class path is that of the selected version, of Debian's package, or of the Apache release whose
# zkServer.sh is on PATH. slf4j-simple goes first, because an unconfigured Logback logs every request.
start: >
  exec java -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1
  -Dorg.slf4j.simpleLogger.showDateTime=true
  -Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS
  -Dzookeeper.cnxTimeout=1000
  -Dzookeeper.fastleader.maxNotificationInterval=1000{flags}
  -cp "$(if [ "$SPLITBRAIN_BUILD" ];
  then printf %s: "$SPLITBRAIN_BUILD"/slf4j-simple*.jar; echo "$SPLITBRAIN_BUILD/*:$SPLITBRAIN_BUILD/../conf";
  elif [ -e /usr/share/java/zookeeper.jar ];
  then echo /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar;
  else home=$(dirname "$(realpath "$(command -v zkServer.sh)")")/..; echo "$home/lib/*:$home/conf"; fi)"
  org.apache.zookeeper.server.quorum.QuorumPeerMain {data}/zoo.cfg
options:
  zookeeper:
    syntax: java
    file: zoo.cfg
    reserved: [dataDir, dataLogDir, "*Port", "*PortAddress", "server.*", "group.*", "weight.*", peerType,
      dynamicConfigFile, oraclePath, quorumListenOnAllIPs, "4lw.*", "admin.*", "metricsProvider.*", "ssl*",
      "*portUnification", serverCnxnFactory, "authProvider.*", "*sasl*", "quorum.auth.*", "kerberos.*",
      jaasLoginRenew, requireClientAuthScheme, "enforce.auth.*", superUser, "*AuthenticationProvider.*", "*.class"]
    settings: { snapCount: snap-count, preAllocSize: preallocation }
    sets: { cnxTimeout: 1000, fastleader.maxNotificationInterval: 1000 }
    vendor: { maxClientCnxns: 60, forceSync: "yes" }
    timers: { tickTime: 2000, initLimit: 10, syncLimit: 5, cnxTimeout: 5000, fastleader.maxNotificationInterval: 60000 }
    read-back: bash -c 'exec 3<>/dev/tcp/{ip}/2181 && printf conf >&3 && cat <&3'
    unknown: ignored
record: { clients: [read] }
remedies:
  - symptom: stale-reads
    behaviour: ZooKeeper documents that reads can be stale, even after `sync`
    source: https://zookeeper.apache.org/doc/current/zookeeperInternals.html
    setting: read
    from: [local, sync]
    to: confirmed
    effect: prevents
    caveat: That is a protocol of splitbrain's client. For yours, ZooKeeper advises a quorum operation, such as a write, before each read
    price: each read waits for a majority, and a minority serves none
  - symptom: lost-writes
    faults: [power-cut]
    at: all-nodes
    behaviour: ZooKeeper documents that it can respond before an update is synced
    source: https://zookeeper.apache.org/doc/current/zookeeperAdmin.html
    option: forceSync
    from: "no"
    to: "yes"
    effect: prevents
    price: every update waits for the disk
# Not `Severe unrecoverable error`: a server can log it when it loses its leader, and then recover.
errors:
  - "A fatal error has been detected by the Java Runtime"
  - "java.lang.AssertionError"
  - "Unable to load database on disk"
  - "Unexpected exception, exiting abnormally"
# Without a quorum the server reports "not currently serving requests" instead of its mode.
ready:
  command: bash -c 'exec 3<>/dev/tcp/{ip}/2181 && printf srvr >&3 && cat <&3'
  contains: "Mode:"
  within: 60s
version: >
  jars=/usr/share/java/zookeeper.jar;
  [ -e $jars ] || jars="$(dirname "$(realpath "$(command -v zkServer.sh)")")/../lib/*";
  [ -z "$SPLITBRAIN_BUILD" ] || jars="$SPLITBRAIN_BUILD/*";
  java -cp "$jars" org.apache.zookeeper.version.VersionInfoMain |
  sed 's/.*version \([^ ,-]*\).*/\1/'
