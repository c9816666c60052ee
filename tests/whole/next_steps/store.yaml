driver: http
nodes: 1
primary: false
names: true
settings: { flaw: [none, size-limit, key-limit, conflicts, no-replication, slow] }
start: exec python3 {target-dir}/store.py {flaw} {node}
ready: { http: "http://{ip}:8000/" }
http:
  port: 8000
  read: { method: GET, url: "http://{address}/{key}", value: { pointer: /value }, missing: { status: 404 } }
  write: { method: PUT, url: "http://{address}/{key}", body: { value: "{value}" }, fail: [413] }
  cas:
    method: PUT
    url: "http://{address}/{key}"
    body: { expected: "{expected}", value: "{new}" }
    mismatch: { status: 409 }
    fail: [413, 423]
