TARGET='driver: dgraph
nodes: { n1: "127.0.0.1:8080" }'
# Snapshot isolation allows write skew.
MAY_FAIL='bank list-append rw-register'
QUIET='--telemetry=reports=false;sentry=false'

serve() {
    dgraph zero --my=127.0.0.1:5080 "$QUIET" &
    exec dgraph alpha --my=127.0.0.1:7080 --zero=127.0.0.1:5080 --cache=size-mb=128 "$QUIET"
}

# api PATH TYPE BODY: prints each item of the response's lists. Errors have status 200.
api() {
    curl -sSf -m 30 -H "Content-Type: application/$2" "http://127.0.0.1:8080/$1" -d "$3" | python3 -c '
import json, sys
for items in json.load(sys.stdin)["data"].values():
    for item in items if isinstance(items, list) else []:
        print(*item.values())'
}

is_ready() { api alter dql 'logs: string .'; }

fill() {
    for predicate in key value logs registers.key registers.value; do
        api 'mutate?commitNow=true' rdf "{ set { _:new <$predicate> \"theirs\" . } }"
    done
}

dump() {
    api query dql 'schema { type index upsert }' | grep -v '^dgraph\.' | while read -r predicate schema; do
        echo "$predicate $schema $(api query dql "{ all(func: has($predicate)) { uid $predicate } }" | tr '\n' ' ')"
    done
}

occupy() { api alter dql 'splitbrain.key: int .'; }
