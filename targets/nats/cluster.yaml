# yaml-language-server: $schema=../schema.json
driver: nats
about: JetStream key-value bucket and streams; reads from any replica or from the leader
nodes: 3
operations: [read, write, cas]
failover-allowance: 12s         # the election timeout is 4 to 9 s
settings:
  read: [direct, leader]        # direct: any replica serves reads, as in the client libraries
  sync-interval: ["2m", always] # fsync interval; 2m is the default
claim: { verdict: CP, says: "CP: Raft; immediately consistent, without reading one's own writes" }
matrix:
  - { set: { read: direct }, expect: mixed, workload: failover }
  # An isolated leader serves reads for up to a few seconds. About one partition in five shows no
  # stale read.
  - { set: { read: leader }, expect: [neither, CP], workload: failover-three-times }
needs:
  - program: nats-server
    go:
      module: github.com/nats-io/nats-server/v2
      version: v2.15.2
      checksum: "h1:yLsgt2kslgymvxvjFq1WGWck5hkat2YYfbXvQ145tzU="
      package: github.com/nats-io/nats-server/v2
lists:
  addresses: { each: "{ip}", join: " " }
  routes: { each: "nats://{ip}:6222", join: ", " }
sysctl:
  # With few retransmissions, a partitioned connection fails and is reopened right after the heal.
  net.ipv4.tcp_retries2: 4
  net.ipv4.tcp_syn_retries: 1
files:
  nats.conf: |
    server_name: {node}
    listen: "{ip}:4222"
    jetstream {{ store_dir: "{data}/store", max_mem: 64M, max_file: 1G, sync_interval: {sync-interval} }}
    cluster {{ name: splitbrain, listen: "{ip}:6222", routes: [{routes}] }}
start: exec nats-server --config {data}/nats.conf
errors: ["panic: ", "fatal error: "]
# Creates the bucket `registers`, as the NATS CLI would, and the stream `logs`, using the text
# protocol.
prepare: >
  for attempt in $(seq 60); do
  for ip in {addresses}; do
  timeout 5 bash -c '
  common="\"num_replicas\":3,\"storage\":\"file\",\"allow_direct\":true";
  bucket="{{\"name\":\"KV_registers\",\"subjects\":[\"\$KV.registers.>\"],$common,
  \"max_msgs_per_subject\":1,\"discard\":\"new\",\"allow_rollup_hdrs\":true,\"deny_delete\":true}}";
  logs="{{\"name\":\"logs\",\"subjects\":[\"logs.>\"],$common}}";
  exec 3<>/dev/tcp/$1/4222;
  printf "CONNECT {{\"verbose\":false}}\r\nSUB answer 1\r\n" >&3;
  printf "PUB %s answer %s\r\n%s\r\n" "\$JS.API.STREAM.CREATE.KV_registers" "${{#bucket}}" "$bucket" >&3;
  printf "PUB %s answer %s\r\n%s\r\n" "\$JS.API.STREAM.CREATE.logs" "${{#logs}}" "$logs" >&3;
  [ "$(grep -m 2 -c "\"created\":" <&3)" = 2 ]' streams $ip && exit 0;
  done; sleep 0.5; done; echo "no stream was made"; exit 1
version: nats-server --version | sed 's/.*v//'
