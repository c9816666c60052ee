driver: http
nodes: 3
failover-allowance: 0s
warm-up: 200ms
settings: { behaviour: [correct, delayed, read-repair, gives-up, resyncs, garbles] }
when: [{ setting: { behaviour: delayed }, repair-time: 10s }]
lists: { all: { each: "{ip}", join: "," } }
start: exec python3 {target-dir}/store.py {behaviour} {ip} {all}
http:
  port: 7000
  read: { method: GET, url: "http://{address}/{key}", missing: 404 }
  write: { method: PUT, url: "http://{address}/{key}/{value}" }
