TARGET='driver: etcd
nodes: { n1: "127.0.0.1:2379" }'
# Debian 12's etcd sends premature progress notifications (etcd-io/etcd#15220).
MAY_FAIL=watch

serve() { exec etcd --data-dir data; }

is_ready() { etcdctl endpoint health; }

fill() {
    for key in registers registers/k1 k1 k1-1 k1/a warm-up splitbrain splitbrain/k1 splitbrain-theirs splitbrain.; do
        etcdctl put $key theirs
    done
}

dump() { etcdctl get --prefix '' | paste -d ' ' - -; }
