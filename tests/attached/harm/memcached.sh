TARGET='driver: memcached
nodes: { n1: "127.0.0.1:11211" }'

serve() { exec memcached -u root -l 127.0.0.1; }

send() { bash -c 'exec 3<>/dev/tcp/127.0.0.1/11211 && printf "$0\r\n" >&3 && sed "/^END\|^STORED\|^VERSION/q" <&3' "$1"; }

is_ready() { send version; }

fill() {
    for key in registers k1 warm-up splitbrain splitbrain-theirs; do send "set $key 0 0 6\r\ntheirs"; done
}

dump() {
    for key in $(send 'lru_crawler metadump hash' | sed -n 's/^key=\([^ ]*\).*/\1/p'); do
        echo "$key $(send "get $key" | tr '\r\n' '  ')"
    done
}
