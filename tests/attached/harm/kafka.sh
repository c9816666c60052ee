TARGET='driver: kafka
nodes: { n1: "127.0.0.1:9092" }'

serve() {
    mkdir data
    printf 'version=1\ncluster.id=harm\nnode.id=1\n' > data/meta.properties
    cat > server.properties <<END
process.roles=broker,controller
node.id=1
log.dirs=data
listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093
controller.listener.names=CONTROLLER
controller.quorum.voters=1@127.0.0.1:9093
END
    exec java -XX:-UsePerfData -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$(echo "$TOOLS"/lib/kafka-3*)/*" \
        kafka.Kafka server.properties
}

# Sends Metadata v0, which creates the topic, and Produce v0 with one message.
produce() {
    python3 -c '
import socket, struct, sys, time, zlib
server = socket.create_connection(("127.0.0.1", 9092), 10).makefile("rwb")
def sized(data):
    return struct.pack(">i", len(data)) + data
def request(api, body):
    server.write(sized(struct.pack(">hhih", api, 0, 1, 0) + body))
    server.flush()
    return server.read(int.from_bytes(server.read(4), "big"))
message = b"\0\0" + sized(b"k1") + sized(b"theirs")
messages = sized(bytes(8) + sized(struct.pack(">I", zlib.crc32(message)) + message))
for name in sys.argv[1:]:
    topics = struct.pack(">ih", 1, len(name)) + name.encode()
    for _ in range(100):
        request(3, topics)
        if request(0, struct.pack(">hi", 1, 9000) + topics + struct.pack(">ii", 1, 0) + messages)[-10:-8] == b"\0\0":
            break
        time.sleep(0.1)
    else:
        sys.exit(name)' "$@"
}

is_ready() { grep 'Kafka Server started' log; }

fill() { produce logs log registers k1 warm-up splitbrain splitbrain-theirs; }

# A deleted partition is renamed at once, and removed a minute later.
dump() {
    for partition in $(ls data | grep -e '-[0-9]*$' | grep -v __cluster_metadata); do
        echo "$partition $(cat data/"$partition"/*.log | cksum) $(cat data/"$partition"/*.log | grep -ao theirs)"
    done
}
