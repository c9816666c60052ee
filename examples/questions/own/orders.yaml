about: an order API with a login and idempotency keys
driver: http
nodes: 1
settings: { bug: [none, ignore-key, late-commit] }
start: exec python3 {target-dir}/orders.py {ip} {data}/orders.db {bug}
ready: { http: "http://{ip}:8080/login", within: 30s }
user: demo
password: not-checked
http:
  port: 8080
  token: { method: POST, url: "http://{address}/login", take: /token, send: { Authorization: "Bearer {token}" } }
  types:
    set:
      add: { method: POST, url: "http://{address}/orders", headers: { Idempotency-Key: "{request}" }, body: { ref: "{value}" } }
      read: { method: GET, url: "http://{address}/orders", value: { pointer: /refs } }
