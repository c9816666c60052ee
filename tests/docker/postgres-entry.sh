#!/bin/sh
# The entry point of local/postgres. Like the official image's, it changes the owner and then the user, and
# initialises an empty data directory with a temporary server that listens only on the Unix socket.
set -e
case $1 in -*) set -- postgres "$@" ;; esac
[ "$1" = postgres ] || exec "$@"

[ -z "$POSTGRES_PASSWORD_FILE" ] || POSTGRES_PASSWORD=$(cat "$POSTGRES_PASSWORD_FILE")
unset POSTGRES_PASSWORD_FILE
: "${POSTGRES_USER:=postgres}" "${POSTGRES_DB:=$POSTGRES_USER}" "${POSTGRES_HOST_AUTH_METHOD:=scram-sha-256}"
export POSTGRES_USER POSTGRES_DB POSTGRES_PASSWORD

sql() {
    PGHOST='' psql --set ON_ERROR_STOP=1 --username "$POSTGRES_USER" --dbname "$POSTGRES_DB" "$@"
}

create_cluster() {
    [ "$POSTGRES_HOST_AUTH_METHOD" = trust ] || : "${POSTGRES_PASSWORD:?is not set}"
    echo "$POSTGRES_PASSWORD" >/tmp/password
    eval 'initdb --no-locale --encoding UTF8 --username "$POSTGRES_USER" --pwfile /tmp/password --auth trust' \
        "$POSTGRES_INITDB_ARGS"
    rm /tmp/password
    echo "host all all all $POSTGRES_HOST_AUTH_METHOD" >>"$PGDATA/pg_hba.conf"
    echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
    sync "$PGDATA/pg_hba.conf" "$PGDATA/postgresql.conf"
}

# seed COMMAND...: COMMAND starts the server.
seed() {
    "$@" -c listen_addresses= &
    server=$!
    until PGHOST='' pg_isready --quiet --username "$POSTGRES_USER" --dbname postgres; do
        kill -0 $server
        sleep 0.1
    done
    [ "$POSTGRES_DB" = postgres ] || PGHOST='' createdb --username "$POSTGRES_USER" "$POSTGRES_DB"
    for script in /docker-entrypoint-initdb.d/*; do
        # shellcheck disable=SC1090 # the project's scripts
        case $script in
            *.sh) if [ -x "$script" ]; then "$script"; else . "$script"; fi ;;
            *.sql) sql --file "$script" ;;
            *.sql.gz) zcat "$script" | sql ;;
        esac
    done
    pg_ctl --mode fast --wait stop
}

mkdir -p "$PGDATA"
chmod 700 "$PGDATA"
if [ "$(id -u)" = 0 ]; then
    chown -R postgres "$PGDATA" /var/run/postgresql
    exec gosu postgres "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
    create_cluster
    seed "$@"
fi
exec "$@"
