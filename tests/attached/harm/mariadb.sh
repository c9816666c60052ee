TARGET='driver: mariadb
nodes: { n1: "127.0.0.1:3306" }
mysql: { user: app, password: app, database: app }'
# The default isolation level is not serializable.
MAY_FAIL='bank list-append rw-register'

serve() {
    # A copy is not confined by the packaged AppArmor profile.
    cp /usr/sbin/mariadbd .
    MYSQLD_BOOTSTRAP=$PWD/mariadbd mariadb-install-db --no-defaults --datadir="$PWD/data" --skip-test-db
    exec ./mariadbd --no-defaults --user=root --datadir="$PWD/data" --socket="$PWD/socket" \
        --bind-address=127.0.0.1 --skip-name-resolve
}

sql() { mariadb --no-defaults --socket="$PWD/socket" -N -e "$1"; }

is_ready() { sql 'DO 1'; }

COLUMNS='name VARBINARY(255) PRIMARY KEY, value VARBINARY(16000) NOT NULL'

fill() {
    sql "CREATE DATABASE app; CREATE DATABASE splitbrain; CREATE USER app IDENTIFIED BY 'app';
         GRANT ALL ON app.* TO app; GRANT ALL ON \`splitbrain%\`.* TO app"
    for table in app.registers app.queues app.splitbrain splitbrain.registers; do
        sql "CREATE TABLE $table ($COLUMNS); INSERT INTO $table VALUES ('k1', 'theirs')"
    done
}

dump() {
    sql 'SHOW DATABASES'
    for table in $(sql "SELECT concat(table_schema, '.', table_name) FROM information_schema.tables
                        WHERE table_schema = 'app' OR table_schema LIKE 'splitbrain%'"); do
        sql "SELECT '$table'; SELECT '$table', t.* FROM $table t" | tr '\t' ' ' | sed 's/^app\.//'
    done
}

precreate() { sql "DROP TABLE app.registers; CREATE TABLE app.registers ($COLUMNS)"; }

# The empty `registers` has the driver's columns, but not its key.
occupy() {
    for table in registers splitbrain_registers; do
        sql "CREATE OR REPLACE TABLE app.$table (id SERIAL, name TEXT, value TEXT)"
    done
}
