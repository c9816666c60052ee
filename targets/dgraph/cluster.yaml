# yaml-language-server: $schema=../schema.json
driver: http
about: Raft-replicated graph database with transactions; linearizable or best-effort reads
nodes: "{n}"
private-tmp: true
operations: [read, write, cas]
failover-allowance: 10s
settings:
  read: [linearizable, best-effort]   # best-effort: served from the local replica
  n: [3, 5, 7]                        # nodes; Zero requires an odd number of replicas
  timers: [short, vendor]        # vendor: the default timeouts of the server and of TCP
when:
  - { setting: { timers: vendor }, sysctl: {} }
claim:
  verdict: CP
  says: "CP: Raft, with linearizable reads"
  vendor: "linearizable reads, snapshot isolation"
matrix:
  - { expect: CP, workload: failover, alone: true, vendor-default: true, audit: true, guarantee: linearizable }
  - { set: { read: best-effort }, expect: mixed, workload: failover, alone: true }
  - { promises: snapshot-isolation, alone: true, vendor-default: true }
needs:
  - program: dgraph
    go:
      module: github.com/hypermodeinc/dgraph/v25
      version: v25.0.0
      checksum: "h1:pbEkoDC/tXzxxNlrQ1xb+XJ9Ct62CMtE+pSqq2Ik36E="
      package: github.com/hypermodeinc/dgraph/v25/dgraph
  - { program: curl, debian: curl }
lists:
  zeros: { each: "{ip}:5080", join: "," }
sysctl:
  # With few retransmissions, a partitioned connection fails and is reopened right after the heal.
  net.ipv4.tcp_retries2: 4
  net.ipv4.tcp_syn_retries: 1
# Zero assigns timestamps and decides which transactions commit. Alpha stores the data.
beside:
  zero: >
    exec dgraph zero --my={ip}:5080 --replicas={nodes} --raft="idx={index}"
    $([ {index} = 1 ] || echo --peer=n1:5080)
    --telemetry="reports=false; sentry=false" --wal={data}/zero
# The first node bootstraps both Raft groups, so it leads both at the first partition. A zero that
# is isolated with its alpha keeps assigning timestamps for 5 s.
start: >
  [ {index} = 1 ] || [ -e {data}/alpha ] || until curl -s -m 1 http://n1:8080/health | grep -q healthy;
  do sleep 0.2; done;
  exec dgraph alpha --my={ip}:7080 --zero={zeros} --raft="idx={index}"
  --security="whitelist=0.0.0.0/0" --cache="size-mb=128" --telemetry="reports=false; sentry=false"
  --postings={data}/postings --wal={data}/alpha --tmp={data}/tmp
options:
  alpha:
    syntax: flags
    reserved: [my, zero, postings, wal, tmp, export, config, cwd, port_offset, bindall, custom_tokenizers, log_dir, p,
      w, z, o, "tls.*", "acl.*", "encryption.*", "vault.*", "audit.*", "cdc.*", "security.*", "telemetry.*",
      "trace.*", "raft.*"]
remedies:
  - symptom: stale-reads
    at: all-nodes
    behaviour: Dgraph documents that best-effort reads can be stale
    source: https://github.com/dgraph-io/pydgraph#creating-a-transaction
    setting: read
    from: best-effort
    to: linearizable
    effect: prevents
    price: each read asks Zero for a timestamp
errors: ["^panic: ", "^fatal error: ", "^E*] panic: ", "^* * Assert failed"]
# A zero has no vote until it has joined, so an early partition could leave no majority.
ready:
  command: curl -s -m 5 http://{ip}:6080/state | sed 's/.*"zeros"//' | grep -o ':5080"' | wc -l
  contains: "{nodes}"
  within: 90s
admin:
  # An export, which runs in the background. Its task is polled until it ends.
  snapshot: |
    ask() {{ curl -sS -H 'Content-Type: application/graphql' http://{ip}:8080/admin -d "$1"; }}
    task=$(ask 'mutation {{ export(input: {{ format: "rdf" }}) {{ taskId }} }}' | tee /dev/stderr | grep -o '0x[0-9a-f]*') || exit 1
    while status=$(ask '{{ task(input: {{ id: "'$task'" }}) {{ status }} }}'); do
      case $status in *Success*) exit 0;; *Queued*|*Running*) sleep 0.2;; *) break;; esac
    done
    echo "$status"; exit 1
version: grep -ao -m 1 'hypermodeinc/dgraph/v25.v[0-9.]*' "$(command -v dgraph)" | sed 's/.*v//; q'

http:
  port: 8080
  variables:
    best-effort: { from: read, map: { linearizable: "false", best-effort: "true" } }

  # Predicates are global, so their prefix keeps them apart from an application's.
  table:
    objects: ["{table}.key", "{table}.value"]
    inspect:
      method: POST
      url: http://{address}/query
      headers: { Content-Type: application/dql }
      body: 'schema(pred: [{table}.key, {table}.value]) {{ type }}'
    missing: { present: /data, absent: [/data/schema/0, /errors] }
    scan:
      method: POST
      url: http://{address}/query
      headers: { Content-Type: application/dql }
      body: >-
        {{ found(func: has({table}.key), first: 1) {{ uid }}
        values(func: has({table}.value), first: 1) {{ uid }} }}
    empty: { present: /data/found, absent: [/data/found/0, /data/values/0] }
    schema:
      method: POST
      url: http://{address}/query
      headers: { Content-Type: application/dql }
      body: 'schema(pred: [{table}.key, {table}.value]) {{ type upsert }}'
      differs: { present: /data/schema/0, not: { present: /data/schema/1, matches: '"upsert": *true' } }
    fail: { present: /errors }
    # `@upsert` aborts one of two transactions that create the same key.
    create:
      method: POST
      url: http://{address}/alter
      body: |
        {table}.value: string @index(exact) .
        {table}.key: string @index(exact) @upsert .
    drop:
      - { method: POST, url: "http://{address}/alter", body: { drop_attr: "{table}.value" } }
      - { method: POST, url: "http://{address}/alter", body: { drop_attr: "{table}.key" } }

  cleanup:
    method: POST
    url: http://{address}/mutate?commitNow=true
    headers: { Content-Type: application/rdf }
    body: |
      upsert {{
        query {{ node as var(func: eq({table}.key, "{key}")) }}
        mutation {{ delete {{
          uid(node) <{table}.key> * .
          uid(node) <{table}.value> * .
        }} }}
      }}
    ok: { present: /data/code }
    outdated: { contains: Transaction has been aborted }

  read:
    method: POST
    url: http://{address}/query?ro=true&be={best-effort}
    headers: { Content-Type: application/dql }
    body: '{{ found(func: eq({table}.key, "{key}")) {{ value: {table}.value }} }}'
    value: { pointer: /data/found/0/value }
    missing: { present: /data/found, absent: /data/found/0 }

  # Errors have status 200 and an `errors` field. A conflicting transaction is aborted.
  write:
    method: POST
    url: http://{address}/mutate?commitNow=true
    body:
      query: '{{ found(func: eq({table}.key, "{key}")) {{ node as uid }} }}'
      set: [{ uid: uid(node), "{table}.key": "{key|text}", "{table}.value": "{value|text}" }]
    ok: { present: /data/code }
    outdated: { contains: Transaction has been aborted }

  cas:
    method: POST
    url: http://{address}/mutate?commitNow=true
    body:
      query: >-
        {{ found(func: eq({table}.key, "{key}")) @filter(eq({table}.value, {expected|quoted})) {{ node as uid }} }}
      mutations:
        - cond: "@if(eq(len(node), 1))"
          set: [{ uid: uid(node), "{table}.value": "{new|text}" }]
    ok: { present: /data/queries/found/0 }
    mismatch: { present: /data/code, absent: /data/queries/found/0 }
    outdated: { contains: Transaction has been aborted }

  replica-read:
    method: POST
    url: http://{address}/query?ro=true&be=true
    headers: { Content-Type: application/dql }
    body: '{{ found(func: eq({table}.key, "{key}")) {{ value: {table}.value }} }}'
    value: { pointer: /data/found/0/value }
    missing: { present: /data/found, absent: /data/found/0 }

  # Dgraph detects conflicts itself.
  transaction:
    begin:
      method: POST
      url: http://{address}/query
      headers: { Content-Type: application/dql }
      body: '{{ found(func: uid(0x1)) {{ uid }} }}'
      take: { start: /extensions/txn/start_ts }
    read:
      method: POST
      url: http://{address}/query?startTs={start}
      headers: { Content-Type: application/dql }
      body: '{{ found(func: eq({table}.key, "{key}")) {{ uid value: {table}.value }} }}'
      value: { pointer: /data/found/0/value }
      missing: { present: /data/found, absent: /data/found/0 }
      take: { uid: /data/found/0/uid }
    put: { uid: "{uid}", "{table}.key": "{key}", "{table}.value": "{value|text}" }
    method: POST
    url: http://{address}/mutate?startTs={start}&commitNow=true
    body: { set: "{put}" }
    ok: { present: /data/code }
    mismatch: { contains: Transaction has been aborted }

  # The leader of the Raft group that stores the data.
  primary:
    method: GET
    url: http://{address}/debug/prometheus_metrics
    contains: 'dgraph_raft_is_leader{group="1"} 1'
