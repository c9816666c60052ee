TARGET='driver: cassandra
nodes: { n1: "127.0.0.1:9042" }'
# Without `write=serial` there is no compare-and-set.
MAY_FAIL=stock

serve() {
    cat > cassandra.yaml <<END
num_tokens: 1
partitioner: org.apache.cassandra.dht.Murmur3Partitioner
commitlog_sync: periodic
commitlog_sync_period: 10000ms
commitlog_disk_access_mode: legacy
listen_address: 127.0.0.1
rpc_address: 127.0.0.1
endpoint_snitch: SimpleSnitch
seed_provider: [{ class_name: org.apache.cassandra.locator.SimpleSeedProvider, parameters: [{ seeds: 127.0.0.1 }] }]
END
    for package in jdk.internal.misc jdk.internal.ref sun.nio.ch java.io java.nio java.lang java.lang.reflect java.util \
        java.util.concurrent java.util.concurrent.atomic; do
        echo "--add-opens java.base/$package=ALL-UNNAMED"
    done > jvm.options
    exec java @jvm.options -XX:-UsePerfData -Xms384m -Xmx384m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
        -Djdk.attach.allowAttachSelf=true -Dcassandra.config="file://$PWD/cassandra.yaml" -Dcassandra.storagedir="$PWD" \
        -Dcassandra.skip_wait_for_gossip_to_settle=0 -Dcassandra.superuser_setup_delay_ms=0 -Dcassandra-foreground=yes \
        -cp "$(echo "$TOOLS"/lib/cassandra-5*)/*" org.apache.cassandra.service.CassandraDaemon
}

# Sends each statement with protocol version 4, and prints the rows of `SELECT JSON`.
cql() {
    python3 -c '
import re, socket, struct, sys
server = socket.create_connection(("127.0.0.1", 9042), 30).makefile("rwb")
def request(opcode, body):
    server.write(struct.pack(">BBhBi", 4, 0, 0, opcode, len(body)) + body)
    server.flush()
    opcode, size = struct.unpack(">4xBi", server.read(9))
    body = server.read(size)
    assert opcode != 0, body
    return body
request(1, b"\0\x01\0\x0bCQL_VERSION\0\x053.0.0")
for statement in sys.argv[1:]:
    rows = request(7, struct.pack(">i", len(statement)) + statement.encode() + b"\0\x01\0")
    for row in re.findall(rb"{\".*?}", rows):
        print(row.decode())' "$@"
}

is_ready() { cql 'SELECT key FROM system.local'; }

fill() {
    for table in registers.registers splitbrain.logs splitbrain.registers; do
        cql "CREATE KEYSPACE IF NOT EXISTS ${table%.*} WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}" \
            "CREATE TABLE $table (key text PRIMARY KEY, value text, nothing boolean)" \
            "INSERT INTO $table (key, value) VALUES ('k1', 'theirs')"
    done
}

dump() {
    tables=$(cql 'SELECT JSON keyspace_name, table_name FROM system_schema.tables' | cut -d '"' -f 4,8 | tr '"' .)
    for table in $(echo "$tables" | grep -v ^system); do
        echo "$table" $(cql "SELECT JSON * FROM $table")
    done
}

occupy() { cql 'CREATE TABLE splitbrain.names (id int PRIMARY KEY, name text)'; }
