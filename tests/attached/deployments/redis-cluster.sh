# shellcheck shell=bash disable=SC2034,SC2154
# Redis Cluster with three shards, each with one replica.
IMAGE=redis
FIRST_PORT=6379

running_members() {
    echo 1 2 3 4 5 6
}

# client MEMBER ARGUMENT...
client() {
    timeout 5 redis-cli -e -c -p "$(public_port "$1")" "${@:2}"
}

# Redis Cluster knows its members by their IP addresses.
address_of() {
    local ip=127.0.0.1
    [ "$deployment" != compose ] ||
        ip=$(docker inspect --format '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "shop-member$1-1")
    echo "$ip:$(own_port "$1")"
}

start() {
    local member addresses=()
    local FIXED_ADDRESS
    printf '%s\n' 'networks: { default: { ipam: { config: [subnet: 172.30.0.0/24] } } }' services: >compose.yaml
    for member in $(running_members); do
        [ "$oddity" = defaults ] || FIXED_ADDRESS=172.30.0.1$member
        define "member$member" "$(public_port "$member"):$(own_port "$member")" redis-server \
            --port "$(own_port "$member")" --protected-mode no --repl-diskless-sync-delay 0 --appendonly yes \
            --cluster-enabled yes --cluster-node-timeout 2000
    done
    up member{1,2,3,4,5,6}
    for member in $(running_members); do
        await client "$member" ping
        addresses+=("$(address_of "$member")")
    done
    await redis-cli --cluster create "${addresses[@]}" --cluster-replicas 1 --cluster-yes
}

url() {
    echo "redis://$1"
}

write() {
    prints OK client "$1" set "$marker" "$marker"
}

has_write() {
    prints "$marker" client "$1" get "$marker" && ! prints master_link_status:down client "$1" info replication
}
