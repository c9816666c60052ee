TARGET='driver: redis
nodes: { n1: "127.0.0.1:6379" }'

serve() { exec redis-server --bind 127.0.0.1 --save '' --cluster-enabled yes; }

is_ready() {
    redis-cli cluster addslotsrange 0 16383
    redis-cli cluster info | grep cluster_state:ok
}

fill() {
    for key in registers logs k1 k1-1 splitbrain splitbrain-theirs first-write-n1; do redis-cli set $key theirs; done
    redis-cli rpush warm-up theirs
    redis-cli sadd names theirs
}

dump() {
    redis-cli --scan | while read -r key; do printf '%s\n' "$key $(redis-cli --no-raw dump "$key") $(redis-cli ttl "$key")"; done
}
