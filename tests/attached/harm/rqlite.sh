TARGET='driver: rqlite
nodes: { n1: "127.0.0.1:4001" }'
OPTIONAL=rqlited

serve() { exec rqlited -http-addr 127.0.0.1:4001 -raft-addr 127.0.0.1:4002 data; }

sql() { curl -sSf -H 'Content-Type: application/json' http://127.0.0.1:4001/db/request -d "[\"$1\"]"; }

is_ready() { curl -sf http://127.0.0.1:4001/readyz | grep 'leader ok'; }

fill() {
    for table in registers logs; do
        sql "CREATE TABLE $table (name TEXT PRIMARY KEY, value)"
        sql "INSERT INTO $table VALUES ('k1', 'theirs')"
    done
}

dump() {
    for table in $(curl -sSf http://127.0.0.1:4001/db/backup?fmt=sql | sed -n 's/^CREATE TABLE \W*\(\w*\).*/\1/p'); do
        echo "$table $(sql "SELECT * FROM $table")"
    done
}

precreate() { sql 'DELETE FROM registers'; }

# The empty `registers` has the driver's columns, but not its key.
occupy() {
    sql 'DROP TABLE registers'
    for table in registers splitbrain; do sql "CREATE TABLE $table (name, value)"; done
}
