TARGET='driver: etcd
nodes: { n1: "127.0.0.1:2379" }'

serve() { exec etcd --data-dir data; }

is_ready() { etcdctl endpoint health; }

fill() {
    for key in registers registers/k1 k1 k1-1 k1/a warm-up splitbrain splitbrain/k1 splitbrain-theirs splitbrain.; do
        etcdctl put $key theirs
    done
}

dump() { etcdctl get --prefix '' | paste -d ' ' - -; }
