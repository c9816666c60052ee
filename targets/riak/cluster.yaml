# yaml-language-server: $schema=../schema.json
# Untested. These are the nodes that Riak's developer release starts on one machine. For other
# nodes, write a target file with `driver: riak` (docs/existing-cluster.md).
driver: http
about: Riak KV over its HTTP API, with vector clocks
access: local
nodes:
  n1: 127.0.0.1:10018
  n2: 127.0.0.1:10028
  n3: 127.0.0.1:10038
operations: [read, write]
primary: false
failover-allowance: 2s
claim: { verdict: AP, says: "AP: vector clocks, siblings for the application to merge" }
matrix:
  - { expect: AP, workload: register-without-cas }

http:
  port: 8098

  read:
    method: GET
    url: http://{address}/buckets/splitbrain/keys/{key}
    missing: 404

  # The first replica to respond, which need not be the local one.
  replica-read:
    method: GET
    url: http://{address}/buckets/splitbrain/keys/{key}?r=1
    missing: 404

  # Without the current vector clock, a write would be concurrent with all earlier ones.
  write:
    first:
      method: GET
      url: http://{address}/buckets/splitbrain/keys/{key}
      missing: 404
      ok: [200, 300]           # 300: siblings, which the write replaces
      take: { clock: { header: X-Riak-Vclock } }
    method: PUT
    url: http://{address}/buckets/splitbrain/keys/{key}
    headers: { Content-Type: text/plain, X-Riak-Vclock: "{clock}" }
    body: "{value}"
    ok: 204

  cleanup: { method: DELETE, url: "http://{address}/buckets/splitbrain/keys/{key}", ok: [204, 404] }
