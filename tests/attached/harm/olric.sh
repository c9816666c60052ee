TARGET='driver: olric
nodes: { n1: "127.0.0.1:3320" }'
# Olric has no compare-and-set.
MAY_FAIL='names stock'

serve() {
    cat > olricd.yaml <<END
olricd: { bindAddr: 127.0.0.1, bindPort: 3320, partitionCount: 7, replicaCount: 1, memberCountQuorum: 1 }
memberlist: { environment: local, bindAddr: 127.0.0.1, bindPort: 3322 }
END
    exec olricd -c olricd.yaml
}

send() { redis-cli -p 3320 "$@"; }

is_ready() { send dm.put registers k1 theirs | grep OK; }

fill() {
    for map in registers splitbrain; do send dm.put $map splitbrain-theirs theirs; done
}

dump() {
    for map in registers splitbrain; do
        for partition in 0 1 2 3 4 5 6; do
            for key in $(send dm.scan $partition $map 0 count 1000 | tail -n +2); do
                echo "$map $key $(send dm.get $map "$key")"
            done
        done
    done
}
