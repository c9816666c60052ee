driver: http
nodes: 1
settings: { overload: [queue, shed] }
start: exec python3 {target-dir}/store.py {ip} {overload}
failover-allowance: 500ms
http:
  port: 8000
  read: { method: GET, url: "http://{address}/{key}", missing: 404 }
  write: { method: PUT, url: "http://{address}/{key}", body: "{value}", fail: 503 }
