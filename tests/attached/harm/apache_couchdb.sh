# shellcheck source=tests/attached/harm/couchdb.sh
. "$(dirname "$0")/couchdb.sh"

OPTIONAL=couchdb
# The recipe has no compare-and-set.
MAY_FAIL="names stock"
TARGET='driver: apache-couchdb
http: { user: admin, password: hush }
nodes: { n1: "127.0.0.1:5984" }'

serve() {
    # The launcher cannot resolve a chain of relative symbolic links to itself.
    launcher=$(realpath "$(command -v couchdb)")
    printf '%s\n' '-name couchdb@127.0.0.1' '-setcookie hush' -noinput '+S 1' >vm.args
    printf '%s\n' '[admins]' 'admin = hush' '[log]' 'writer = stderr' \
        '[couchdb]' 'single_node = true' "database_dir = $PWD" "view_index_dir = $PWD" >local.ini
    export COUCHDB_ARGS_FILE="$PWD/vm.args"
    COUCHDB_INI_FILES="$(dirname "$launcher")/../etc/default.ini $PWD/local.ini" exec "$launcher"
}

api() {
    curl -sSf -u admin:hush -H 'Content-Type: application/json' -X "$1" "http://127.0.0.1:5984/$2" ${3+-d "$3"}
}

is_ready() { api GET _users/_design/_auth && api GET _replicator; }
