# Runs Podman with the Compose project `kv` until standard input ends: three members of etcd and four
# sidecars. This script is the first process of new network, mount and PID namespaces, so everything
# that it starts ends with it. $1 names the cgroup of the containers.
set -eu
trap '' PIPE
cgroup=$1

ip link set lo up
mount -n -t tmpfs none /run
mount -n -t tmpfs none /dev/shm
# Podman keeps a cache there, whatever its storage directory.
mount -n -t tmpfs none /var/lib
mkdir -p /run/lock /run/test/rootfs
cd /run/test

# crun does not support cgroups in hybrid mode.
cat >containers.conf <<END
[containers]
default_ulimits = []
log_driver = "k8s-file"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
[network]
network_backend = "netavark"
network_config_dir = "/run/test/networks"
END
cat >storage.conf <<END
[storage]
driver = "vfs"
graphroot = "/run/test/storage"
runroot = "/run/test/run"
END
export CONTAINERS_CONF=$PWD/containers.conf CONTAINERS_STORAGE_CONF=$PWD/storage.conf

# Cgroups are all that would outlive the namespaces.
clean_up() {
    set +e
    podman rm --force --time 0 kv-exporter-1 >/dev/null
    podman rm --force --time 0 --all >/dev/null
    for _ in 1 2 3 4 5; do
        find /sys/fs/cgroup -depth -type d -path "*/$cgroup*" -exec rmdir {} + 2>/dev/null && break
        sleep 0.2
    done
}
trap clean_up EXIT

etcd=$(command -v etcd)
# shellcheck disable=SC2046 # a list of paths
cp -L --parents "$etcd" /bin/sleep $(ldd "$etcd" /bin/sleep | grep '^\s' | grep -o '/[^ ]*' | sort -u) rootfs
tar -C rootfs -c . | podman import --quiet - localhost/etcd >/dev/null
podman network create --disable-dns --subnet 10.89.7.0/24 kv >/dev/null

# start SERVICE OPTION... IMAGE COMMAND...: with the name and the labels that Compose gives a container.
start() {
    service=$1
    shift
    podman run --detach --pull never --cgroups no-conmon --cgroup-parent "/$cgroup" \
        --name "kv-$service-1" --label com.docker.compose.project=kv \
        --label "com.docker.compose.service=$service" "$@" >/dev/null
}
members=n1=http://10.89.7.11:2380,n2=http://10.89.7.12:2380,n3=http://10.89.7.13:2380
for n in 1 2 3; do
    start etcd-$n --network kv --ip 10.89.7.1$n --restart always --publish 127.0.0.1:700$n:2379 \
        localhost/etcd "$etcd" \
        --name n$n --data-dir /data --initial-cluster $members --pre-vote=true \
        --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://10.89.7.1$n:2379 \
        --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://10.89.7.1$n:2380
done
start front --network kv --ip 10.89.7.20 localhost/etcd "$etcd" gateway start \
    --listen-addr 0.0.0.0:2379 --endpoints 10.89.7.11:2379
start exporter --network container:kv-etcd-3-1 localhost/etcd /bin/sleep infinity
start setup --network none localhost/etcd /bin/sleep 0
start web --network kv --ip 10.89.7.21 localhost/etcd /bin/sleep infinity

podman system service --time 0 unix:///run/test/podman.sock >&2 &
for _ in $(seq 300); do
    [ -S podman.sock ] || sleep 0.1
done
echo ready
read -r _ || true
