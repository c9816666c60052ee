# yaml-language-server: $schema=../schema.json
driver: olric
about: distributed in-memory hash table; each key has one owner and two replicas
nodes: "{n}"
private-tmp: true
operations: [read, write]
failover-allowance: 20s         # the sides of a partition recover after 12 to 16 s
diverges: true                       # the sides of a partition never merge
replica-reads: false
max-value-size: 500KiB  # tableSize
keeps-data: false               # in memory only
primary: false                  # each member owns some of the keys
settings:
  quorum: ["1", "2", "3", "4"]  # read and write quorum
  n: [3, 4, 5, 7, 3 to 9]       # nodes
  timers: [short, vendor]        # vendor: the default timeouts of the server and of TCP
when:
  - { setting: { quorum: "4" }, requires: { n: 4 to 9 } }
  - { setting: { timers: vendor }, sysctl: {} }
claim:
  verdict: AP
  says: "AP: a cache shared by its members; the last write wins"
  vendor: "PA/EC; the last write wins"
matrix:
  - { expect: [AP, neither], loses: true, workload: failover, vendor-default: true }
needs:
  - program: olricd
    go:
      module: github.com/buraksezer/olric
      version: v0.5.6
      checksum: "h1:fYvf+jMZ20igrxmnw+QdY3dKPQb3+6WUONCKkUEgnU8="
      package: github.com/buraksezer/olric/cmd/olricd
  - { program: redis-cli, debian: redis-tools }     # for the readiness check
lists:
  peers: { each: "- {ip}:3322", join: "\n    ", except: self }
sysctl:
  # With few retransmissions, a partitioned connection fails and is reopened right after the heal.
  net.ipv4.tcp_retries2: 4
  net.ipv4.tcp_syn_retries: 1
files:
  olricd.yaml: |
    olricd:
      bindAddr: {ip}
      bindPort: 3320
      keepAlivePeriod: 300s
      bootstrapTimeout: 5s
      partitionCount: 271
      replicaCount: {nodes}
      writeQuorum: {quorum}
      readQuorum: {quorum}
      readRepair: true
      replicationMode: 0        # synchronous replication
      memberCountQuorum: 1
      routingTablePushInterval: 10s
    client:                     # between members
      dialTimeout: 1s
      readTimeout: 1s
      writeTimeout: 1s
      maxRetries: 1             # the minimum: Olric treats 0 and -1 as 3
      poolSize: 1000           # per peer
    logging:
      verbosity: 3
      level: WARN
      output: stderr
    memberlist:
      environment: lan
      bindAddr: {ip}
      bindPort: 3322
      enableCompression: false
      joinRetryInterval: 100ms
      maxJoinAttempts: 10
      peers:
        {peers}
    dmaps:
      engine:
        name: kvstore
        config:
          tableSize: 524288
# Members start in sequence, or each might form its own cluster. A member must not list itself as a
# peer.
start: >
  sleep $((2 * ({index} - 1))); exec olricd -c {data}/olricd.yaml
options:
  olric:
    syntax: yaml
    file: olricd.yaml
    reserved: ["*.bindAddr", "*.bindPort", "*.interface", "*.advertise*", memberlist.peers, "logging.*",
      "serviceDiscovery.*", olricd.name, memberlist.name]
    vendor: { olricd.replicaCount: 1, olricd.readRepair: false, olricd.partitionCount: 271, olricd.replicationMode: 0,
      olricd.memberCountQuorum: 1, olricd.readQuorum: 1, olricd.writeQuorum: 1, olricd.keepAlivePeriod: 300s,
      olricd.bootstrapTimeout: 10s, memberlist.joinRetryInterval: 1s, memberlist.maxJoinAttempts: 10 }
    timers: { client.dialTimeout: 5s, client.readTimeout: 3s, client.writeTimeout: 3s, olricd.routingTablePushInterval: 1m }
    unknown: ignored
errors: ["^panic: ", "^fatal error: "]
ready:
  command: redis-cli -h {ip} -p 3320 cluster.members | grep -c :3320
  contains: "{nodes}"
  within: 60s
# The binary reports an older version than its module has.
version: grep -ao -m 1 'buraksezer/olric.v[0-9.]*' "$(command -v olricd)" | sed 's/.*v//; q'
