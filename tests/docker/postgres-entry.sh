#!/bin/sh
# The entry point of local/postgres. Like the official image's, it changes the owner and then the user,
# and initialises an empty data directory.
set -e
case $1 in -*) set -- postgres "$@" ;; esac
[ "$1" = postgres ] || exec "$@"

mkdir -p "$PGDATA"
chmod 700 "$PGDATA"
if [ "$(id -u)" = 0 ]; then
    chown -R postgres "$PGDATA" /var/run/postgresql
    exec gosu postgres "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
    echo "${POSTGRES_PASSWORD:?is not set}" >/tmp/password
    initdb --no-locale --encoding UTF8 --username postgres --pwfile /tmp/password --auth-local trust --auth-host trust
    rm /tmp/password
    echo "host all all all scram-sha-256" >>"$PGDATA/pg_hba.conf"
    echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
    sync "$PGDATA/pg_hba.conf" "$PGDATA/postgresql.conf"
fi
exec "$@"
