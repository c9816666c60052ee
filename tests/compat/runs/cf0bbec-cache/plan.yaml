request:
  workload: cache
  target: unbound
  set: []
  seed: null
  time: 22s
  expect:
  - stale-by<4s
seed: 2249858330
workload:
  name: cache
  data_type: register
  operations:
    read: 1
    write: 1
  keys: 5
  writes_per_key: null
  clients: 5
  rate: 2.0
  timeout: 1s
  phases:
  - healthy:
      length: 3.793s
  - faults:
      partitions:
      - isolate-replica
      drawn:
      - - n3
        - n1
      length: 12.138s
      most: 12.138s
  - healthy:
      length: 6.069s
  - settle:
      limit: 15s
  checks:
  - linearizable
  - convergent
  - available
  - durable
  expect:
  - stale-by<4s
target:
  name: unbound
  driver: dns
  driver_config:
    $splitbrain:
      about: caching DNS resolvers in front of an authoritative BIND server on n1
      config:
        deviations:
        - label: module-config
          value: iterator
          vendor: validator iterator
        - label: incoming-num-tcp
          value: "1000"
          vendor: "10"
        - label: serve-expired-client-timeout
          value: "0"
          vendor: null
        - label: infra-host-ttl
          value: "1"
          vendor: "900"
      decisions:
        advisory_durable: true
        awaits_evidence: true
        fixed_times: true
        watches_replicas: true
      load:
        policy: kept
      load_flags:
        concurrency: null
        rate: "30"
        routing: null
      replication:
        repair_time:
          nanos: 0
          secs: 20
      traits:
        failover: false
        private_tmp: true
  nodes:
  - name: n1
    ip: "10.77.0.1"
    port: null
    site:
      sandbox:
        start: |
          if [ 1 = 1 ]; then install /usr/sbin/named . && exec ./named -g -n 1 -c {data}/named.conf; else install /usr/sbin/unbound . && exec ./unbound -d -c {data}/unbound.conf; fi
        errors:
        - "fatal error: "
        - exiting (due to assertion failure)
        environment: {}
        files:
          named.conf: |
            options {
              directory "{data}";
              pid-file none;
              session-keyfile none;
              listen-on port 5300 { 10.77.0.1; };
              listen-on-v6 { none; };
              recursion no;
              dnssec-validation no;
              notify no;
              minimal-responses yes;
              tcp-clients 5000;
            };
            controls { };
            zone "splitbrain.test" { type primary; file "zone"; allow-update { any; }; };
          unbound.conf: |
            server:
              interface: 10.77.0.1@5300
              outgoing-interface: 10.77.0.1
              do-ip6: no
              access-control: 0.0.0.0/0 allow
              directory: "{data}"
              chroot: ""
              username: ""
              pidfile: ""
              use-syslog: no
              module-config: iterator
              local-zone: "." refuse
              local-zone: "splitbrain.test." transparent
              incoming-num-tcp: 1000
              serve-expired: no
              serve-expired-client-timeout: 0
              # Limits the backoff, so that an unreachable server is queried again soon after the heal.
              infra-host-ttl: 1
            stub-zone:
              name: "splitbrain.test."
              stub-addr: 10.77.0.1@5300
            # Replaces the built-in addresses of the root servers.
            stub-zone:
              name: "."
              stub-addr: 10.77.0.1@5300
          zone: |
            $TTL 2
            @ IN SOA n1 admin 1 3600 600 86400 2
            @ IN NS n1
            n1 IN A 10.77.0.1
        ready:
          probe:
            command: dig +tcp +short -p 5300 @10.77.0.1 splitbrain.test soa
          contains: n1.splitbrain.test
          within: 30s
  - name: n2
    ip: "10.77.0.2"
    port: null
    site:
      sandbox:
        start: |
          if [ 2 = 1 ]; then install /usr/sbin/named . && exec ./named -g -n 1 -c {data}/named.conf; else install /usr/sbin/unbound . && exec ./unbound -d -c {data}/unbound.conf; fi
        errors:
        - "fatal error: "
        - exiting (due to assertion failure)
        environment: {}
        files:
          named.conf: |
            options {
              directory "{data}";
              pid-file none;
              session-keyfile none;
              listen-on port 5300 { 10.77.0.2; };
              listen-on-v6 { none; };
              recursion no;
              dnssec-validation no;
              notify no;
              minimal-responses yes;
              tcp-clients 5000;
            };
            controls { };
            zone "splitbrain.test" { type primary; file "zone"; allow-update { any; }; };
          unbound.conf: |
            server:
              interface: 10.77.0.2@5300
              outgoing-interface: 10.77.0.2
              do-ip6: no
              access-control: 0.0.0.0/0 allow
              directory: "{data}"
              chroot: ""
              username: ""
              pidfile: ""
              use-syslog: no
              module-config: iterator
              local-zone: "." refuse
              local-zone: "splitbrain.test." transparent
              incoming-num-tcp: 1000
              serve-expired: no
              serve-expired-client-timeout: 0
              # Limits the backoff, so that an unreachable server is queried again soon after the heal.
              infra-host-ttl: 1
            stub-zone:
              name: "splitbrain.test."
              stub-addr: 10.77.0.1@5300
            # Replaces the built-in addresses of the root servers.
            stub-zone:
              name: "."
              stub-addr: 10.77.0.1@5300
          zone: |
            $TTL 2
            @ IN SOA n1 admin 1 3600 600 86400 2
            @ IN NS n1
            n1 IN A 10.77.0.1
        ready:
          probe:
            command: dig +tcp +short -p 5300 @10.77.0.2 splitbrain.test soa
          contains: n1.splitbrain.test
          within: 30s
  - name: n3
    ip: "10.77.0.3"
    port: null
    site:
      sandbox:
        start: |
          if [ 3 = 1 ]; then install /usr/sbin/named . && exec ./named -g -n 1 -c {data}/named.conf; else install /usr/sbin/unbound . && exec ./unbound -d -c {data}/unbound.conf; fi
        errors:
        - "fatal error: "
        - exiting (due to assertion failure)
        environment: {}
        files:
          named.conf: |
            options {
              directory "{data}";
              pid-file none;
              session-keyfile none;
              listen-on port 5300 { 10.77.0.3; };
              listen-on-v6 { none; };
              recursion no;
              dnssec-validation no;
              notify no;
              minimal-responses yes;
              tcp-clients 5000;
            };
            controls { };
            zone "splitbrain.test" { type primary; file "zone"; allow-update { any; }; };
          unbound.conf: |
            server:
              interface: 10.77.0.3@5300
              outgoing-interface: 10.77.0.3
              do-ip6: no
              access-control: 0.0.0.0/0 allow
              directory: "{data}"
              chroot: ""
              username: ""
              pidfile: ""
              use-syslog: no
              module-config: iterator
              local-zone: "." refuse
              local-zone: "splitbrain.test." transparent
              incoming-num-tcp: 1000
              serve-expired: no
              serve-expired-client-timeout: 0
              # Limits the backoff, so that an unreachable server is queried again soon after the heal.
              infra-host-ttl: 1
            stub-zone:
              name: "splitbrain.test."
              stub-addr: 10.77.0.1@5300
            # Replaces the built-in addresses of the root servers.
            stub-zone:
              name: "."
              stub-addr: 10.77.0.1@5300
          zone: |
            $TTL 2
            @ IN SOA n1 admin 1 3600 600 86400 2
            @ IN NS n1
            n1 IN A 10.77.0.1
        ready:
          probe:
            command: dig +tcp +short -p 5300 @10.77.0.3 splitbrain.test soa
          contains: n1.splitbrain.test
          within: 30s
  clients: beside
  settings:
    "n": "3"
    read: own
    record-ttl: "2"
    recursion-desired: "true"
    serve-expired: "no"
    timers: short
  operations:
  - read
  - write
  - cas
  version: /usr/sbin/unbound -V | sed -n 's/^Version //p'
  in_turn: true
  prepare: null
  failover_allowance: 4s
  warm_up: 1s
  sysctl:
    net.ipv4.tcp_retries2: "4"
    net.ipv4.tcp_syn_retries: "1"
  needs:
  - program: /usr/sbin/unbound
    from:
      debian: unbound
  - program: /usr/sbin/named
    from:
      debian: bind9
  - program: dig
    from:
      debian: bind9-dnsutils
