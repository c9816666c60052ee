# shellcheck shell=bash disable=SC2034,SC2153,SC2154
# A primary, two replicas and three sentinels, which do not announce a hidden replica to clients.
IMAGE=redis
FIRST_PORT=6379
FIRST_SENTINEL_PORT=26379
[ "$oddity" = password ] && password=$PASSWORD || password=

# client MEMBER ARGUMENT...
client() {
    redis-cli -e -p "$(public_port "$1")" ${password:+--no-auth-warning -a "$password"} "${@:2}"
}

start() {
    local member options
    for member in 1 2 3; do
        options=(--port "$(own_port $member)" --protected-mode no --repl-diskless-sync-delay 0)
        [ $member = 1 ] || options+=(--replicaof "$(host_of 1)" "$(own_port 1)")
        case $oddity in
            defaults) ;;
            files)
                mkdir member$member
                touch member$member/more.conf
                echo "include $DIRECTORY/member$member/more.conf" >member$member/redis.conf
                options=(redis.conf "${options[@]}")
                ;;
            *) options+=(--appendonly yes) ;;
        esac
        [ -z "$password" ] || options+=(--requirepass "$password" --masterauth "$password")
        [ "$member:$oddity" != 3:hidden ] || options+=(--replica-announced no)
        define member$member "$(public_port $member):$(own_port $member)" redis-server "${options[@]}"
    done
    up member{1,2,3}
    await prints connected_slaves:2 client 1 info replication
    start_sentinels
}

start_sentinels() {
    local number port
    for number in 1 2 3; do
        port=$(own_port $number $FIRST_SENTINEL_PORT)
        mkdir sentinel$number
        cat >sentinel$number/sentinel.conf <<END
port $port
sentinel resolve-hostnames yes
sentinel monitor shop $(host_of 1) $(own_port 1) 2
sentinel down-after-milliseconds shop 2000
${password:+sentinel auth-pass shop $password}
END
        define sentinel$number "$(public_port $number $FIRST_SENTINEL_PORT):$port" \
            redis-server sentinel.conf --sentinel --protected-mode no
    done
    up sentinel{1,2,3}
    for number in 1 2 3; do
        await prints slaves=2,sentinels=3 redis-cli -p "$(public_port $number $FIRST_SENTINEL_PORT)" info sentinel
    done
}

all_hosts() {
    echo localhost:26379,localhost:26389,localhost:26399
}

url() {
    local login=${password:+:$ENCODED_PASSWORD@}
    if [ "$1" = "$(all_hosts)" ]; then echo "redis+sentinel://$login$1/shop/0"; else echo "redis://$login$1"; fi
}

reveal() {
    await client 3 config set replica-announced yes
}

write() {
    client "$1" set "$marker" "$marker"
}

has_write() {
    prints "$marker" client "$1" get "$marker"
}
