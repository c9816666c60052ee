# shellcheck shell=bash disable=SC2034,SC2154
# A primary and two standbys. They are hidden from a login without `pg_monitor`.
IMAGE=postgres
FIRST_PORT=5432
versions=(/usr/lib/postgresql/*/bin)
PATH=${versions[-1]}:$PATH
user=postgres
[ "$oddity" = password ] && method=scram-sha-256 || method=trust

# client MEMBER STATEMENT [DATABASE]
client() {
    psql --host 127.0.0.1 --port "$(public_port "$1")" --username postgres --dbname "${3:-shop}" --no-psqlrc \
        --no-align --tuples-only --command "$2"
}

start() {
    local member
    install -d -o $user empty
    await setpriv --reuid $user initdb --no-sync --no-locale --auth trust empty
    printf 'host %s all %s\n' 'all app' "$method" 'all postgres' trust 'replication postgres' trust >empty/pg_hba.conf
    cat >empty/postgresql.conf <<END
listen_addresses = '*'
unix_socket_directories = ''
$([ "$oddity" = defaults ] || echo wal_keep_size = 64MB)
wal_retrieve_retry_interval = 500ms
primary_conninfo = 'host=$(host_of 1) port=$(own_port 1) user=postgres'
END
    for member in 1 2 3; do
        mkdir member$member
        cp -a empty member$member/data
        [ $member = 1 ] || touch member$member/data/standby.signal
        define member$member "$(public_port $member):$(own_port $member)" postgres -D data -p "$(own_port $member)"
    done
    up member{1,2,3}
    create_database
}

create_database() {
    await client 1 "CREATE ROLE app LOGIN PASSWORD '$PASSWORD'" postgres
    await client 1 'CREATE DATABASE shop OWNER app' postgres
    await client 1 'CREATE TABLE orders (note text)'
    [ "$oddity" = hidden ] || reveal
}

start_pooler() {
    mkdir pooler
    echo '"app" ""' >pooler/users
    cat >pooler/pgbouncer.ini <<END
[databases]
shop = host=$(host_of 1) port=$(own_port 1)
[pgbouncer]
listen_addr = *
listen_port = $PROXY_PORT
unix_socket_dir =
auth_type = trust
auth_file = users
pool_mode = transaction
server_login_retry = 8
END
    define pooler "$PROXY_PORT:$PROXY_PORT" pgbouncer pgbouncer.ini
    up pooler
    await bash -c ": </dev/tcp/127.0.0.1/$PROXY_PORT"
}

url() {
    local login=app
    [ "$oddity" != password ] || login=app:$ENCODED_PASSWORD
    echo "postgres://$login@$1/shop"
}

reveal() {
    await client 1 'GRANT pg_monitor TO app'
}

write() {
    client "$1" "INSERT INTO orders VALUES ('$marker')"
}

has_write() {
    prints "$marker" client "$1" 'TABLE orders'
}
