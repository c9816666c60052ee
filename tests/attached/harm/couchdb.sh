TARGET='driver: couchdb
nodes: { n1: "127.0.0.1:5984" }'

serve() { exec pouchdb-server --in-memory --host 127.0.0.1 --port 5984 --no-stdout-logs; }

api() { curl -sSf -H 'Content-Type: application/json' -X "$1" "http://127.0.0.1:5984/$2" ${3+-d "$3"}; }

is_ready() { api GET _all_dbs; }

fill() {
    for database in registers logs splitbrain-theirs; do
        api PUT $database
        api PUT $database/k1 '{"value": "theirs"}'
    done
}

dump() {
    for database in $(api GET _all_dbs | tr -d '[]"' | tr , ' '); do
        printf '%s\n' "$database $(api GET "$database/_all_docs?include_docs=true")"
    done
}

precreate() {
    api DELETE registers
    api PUT registers
}
