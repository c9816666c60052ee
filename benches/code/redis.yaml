driver: redis-replication
nodes: 1
failover: false
start: exec redis-server --bind {ip} --protected-mode no --save ""
