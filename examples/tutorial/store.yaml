# How to start a node of store.py, and what a read and a write look like.
driver: http
nodes: 3
start: exec python3 {target-dir}/store.py {ip} {ips}
failover-allowance: 500ms      # the store never elects a new leader
http:
  port: 8000
  read: { method: GET, url: "http://{address}/{key}", missing: 404 }
  write: { method: PUT, url: "http://{address}/{key}", body: "{value}" }
