TARGET='driver: postgres
nodes: { n1: "127.0.0.1:5432" }'
# The default isolation level is not serializable.
MAY_FAIL='bank list-append rw-register'
PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1):$PATH

serve() {
    exec unshare --user --map-user=postgres --map-group=postgres --ipc sh -c '
        initdb --username postgres --no-sync --no-locale data &&
        exec postgres -D data -c unix_socket_directories= -c dynamic_shared_memory_type=mmap'
}

sql() { psql -h 127.0.0.1 -U postgres -AtF ' ' -c "$1"; }

is_ready() { sql 'SELECT 1'; }

fill() {
    for table in registers queues logs splitbrain; do
        sql "CREATE TABLE $table (key text PRIMARY KEY, value text NOT NULL);
             INSERT INTO $table VALUES ('k1', 'theirs'), ('splitbrain-theirs', 'theirs')"
    done
    sql "CREATE SCHEMA splitbrain_theirs"
}

dump() {
    sql "SELECT nspname FROM pg_namespace UNION ALL
         SELECT relnamespace::regnamespace || '.' || relname FROM pg_class
         WHERE oid >= 16384 AND relname NOT LIKE 'pg_toast%'"
    for table in $(sql "SELECT tablename FROM pg_tables WHERE schemaname = 'public'"); do
        sql "SELECT '$table', * FROM $table"
    done
}

occupy() { sql "CREATE TABLE splitbrain_queue (key text, job text); INSERT INTO splitbrain_queue VALUES ('k1', 'theirs')"; }
