#!/bin/bash
# Clusters on loopback, with the ports and timers of their vendors' guides and some data of a user. Run it as root,
# in an empty directory and a private network namespace.
#
#   quick_starts.sh start NAME  starts the servers in the background, and writes their process IDs to `pids`
#   quick_starts.sh data NAME   prints all data that users can see
#
# NAME is etcd, zookeeper, postgres, redis-cluster, sentinel, mongodb or mongodb-arbiter.
set -euo pipefail

serve() {
    "$@" >>log 2>&1 </dev/null &
    echo $! >>pids
}

await() {
    local deadline=$((SECONDS + 120))
    until "$@" >>log 2>&1; do
        if ((SECONDS > deadline)); then
            tail -n 30 log >&2
            echo "timed out: $*" >&2
            exit 1
        fi
        sleep 0.2
    done
}

# prints TEXT COMMAND...
prints() {
    [[ $("${@:2}") == *"$1"* ]]
}

# The "local multi-member cluster" of etcd's developer guide.
start_etcd() {
    local number client peer ports=(2379 22379 32379)
    for number in 1 2 3; do
        client=http://127.0.0.1:${ports[number - 1]} peer=http://127.0.0.1:${number}2380
        serve etcd --name "infra$number" --listen-client-urls "$client" --advertise-client-urls "$client" \
            --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" --initial-cluster-token etcd-cluster-1 \
            --initial-cluster infra1=http://127.0.0.1:12380,infra2=http://127.0.0.1:22380,infra3=http://127.0.0.1:32380
    done
    await etcdctl endpoint health --cluster
    etcdctl put k1 precious
}

data_etcd() {
    etcdctl get --prefix ''
    etcdctl lease list
}

JAVA=(java -Xmx128m -XX:-UsePerfData -XX:TieredStopAtLevel=1
    -cp /usr/share/java/zookeeper.jar:/usr/share/java/commons-cli.jar)

zookeeper_status() {
    exec 3<>"/dev/tcp/127.0.0.1/$1" && echo srvr >&3 && timeout 5 cat <&3
}

# "Running replicated ZooKeeper" in the Getting Started guide. Only one server could have the admin server's port.
start_zookeeper() {
    local id
    for id in 1 2 3; do
        mkdir $id
        echo $id >$id/myid
        cat >$id/zoo.cfg <<END
tickTime=2000
initLimit=5
syncLimit=2
dataDir=$PWD/$id
clientPort=218$id
admin.enableServer=false
server.1=localhost:2888:3888
server.2=localhost:2889:3889
server.3=localhost:2890:3890
END
        serve "${JAVA[@]}" org.apache.zookeeper.server.quorum.QuorumPeerMain $id/zoo.cfg
    done
    for id in 1 2 3; do
        await prints Mode: zookeeper_status 218$id
    done
    "${JAVA[@]}" org.apache.zookeeper.ZooKeeperMain create /k1 precious
}

data_zookeeper() {
    printf '%s\n' 'ls -R /' 'get /k1' | "${JAVA[@]}" org.apache.zookeeper.ZooKeeperMain | grep -E '^/|precious' | sort
}

sql() {
    psql --host 127.0.0.1 --username postgres --no-psqlrc --no-align --tuples-only "$@"
}

# A primary and two standbys from `pg_basebackup -R`. The IPC namespace and mmap leave no shared memory after a kill.
start_postgres() {
    local port versions=(/usr/lib/postgresql/*/bin)
    local bin=${versions[-1]} as=(unshare --ipc setpriv --reuid postgres --regid postgres --clear-groups)
    chown postgres .
    "${as[@]}" "$bin/initdb" --no-sync --no-locale --auth trust 5432
    for port in 5432 5433 5434; do
        [ $port = 5432 ] || "${as[@]}" "$bin/pg_basebackup" --host 127.0.0.1 --checkpoint fast -R --pgdata $port
        serve "${as[@]}" "$bin/postgres" -D $port -p $port -k '' -c dynamic_shared_memory_type=mmap
        await sql --port $port --command SELECT
    done
    await prints 2 sql --command "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'"
    sql --command "CREATE TABLE registers AS SELECT 'precious' AS note"
}

data_postgres() {
    sql --command '\list' --command '\dn' --command '\d' --command 'TABLE registers'
}

# serve_redis PORT OPTION...
serve_redis() {
    mkdir "$1"
    serve redis-server --dir "$1" --port "$@"
    await prints PONG redis-cli -p "$1" ping
}

# redis_keys PORT...
redis_keys() {
    local port
    for port; do
        redis-cli -p "$port" --scan | sort
        redis-cli -c -p "$port" get k1
    done
}

# "Create a Redis Cluster" in the guide to scaling.
start_redis_cluster() {
    local port
    for port in {7000..7005}; do
        serve_redis "$port" --cluster-enabled yes --cluster-config-file nodes.conf --cluster-node-timeout 5000 \
            --appendonly yes
    done
    redis-cli --cluster create 127.0.0.1:{7000..7005} --cluster-replicas 1 --cluster-yes
    for port in {7000..7005}; do
        await prints cluster_state:ok redis-cli -p "$port" cluster info
    done
    redis-cli -e -c -p 7000 set k1 precious
    for port in {7000..7002}; do
        await prints 1 redis-cli -p "$port" wait 1 100
        await prints state=online redis-cli -p "$port" info replication
    done
}

data_redis_cluster() {
    redis_keys {7000..7005}
}

# The tutorial in Sentinel's documentation, with a second replica. The replicas sync at once, which saves 5 s.
start_sentinel() {
    local port
    serve_redis 6379 --repl-diskless-sync-delay 0
    redis-cli -e set k1 precious
    for port in 6380 6381; do
        serve_redis $port --replicaof 127.0.0.1 6379
    done
    for port in 6380 6381; do
        await prints precious redis-cli -p $port get k1
    done
    for port in 5000 5001 5002; do
        cat >sentinel-$port.conf <<END
port $port
sentinel monitor mymaster 127.0.0.1 6379 2
sentinel down-after-milliseconds mymaster 5000
sentinel failover-timeout mymaster 60000
sentinel parallel-syncs mymaster 1
END
        serve redis-server sentinel-$port.conf --sentinel
    done
    for port in 5000 5001 5002; do
        await prints slaves=2,sentinels=3 redis-cli -p $port info sentinel
    done
}

data_sentinel() {
    redis_keys 6379 6380 6381
}

# mongosh writes a log to the home directory.
mongo() {
    HOME=$PWD mongosh --quiet "$1" --eval "$2"
}

REPLICA_SET='mongodb://localhost:27017,localhost:27018/shop?replicaSet=rs0'

# "Deploy a replica set for testing and development". The argument says whether the third member is an arbiter.
start_mongodb() {
    local port
    for port in 27017 27018 27019; do
        mkdir $port
        serve mongod --replSet rs0 --port $port --bind_ip localhost --dbpath $port --oplogSize 128 --nounixsocket
    done
    await mongo localhost:27017 "rs.initiate({ _id: 'rs0', members: [
        { _id: 0, host: 'localhost:27017' },
        { _id: 1, host: 'localhost:27018' },
        { _id: 2, host: 'localhost:27019', arbiterOnly: ${1:-false} }] })"
    await mongo "$REPLICA_SET" "
        db.registers.replaceOne({ _id: 'k1' }, { note: 'precious' }, { upsert: true })
        while (rs.status().members.some(it => !/PRIMARY|SECONDARY|ARBITER/.test(it.stateStr))) sleep(200)"
}

data_mongodb() {
    mongo "$REPLICA_SET" "printjson([db.getMongo().getDBNames(), db.getCollectionNames(), db.registers.find().toArray()])"
}

start_mongodb_arbiter() {
    start_mongodb true
}

data_mongodb_arbiter() {
    data_mongodb
}

export ETCDCTL_API=3
"$1_${2//-/_}"
