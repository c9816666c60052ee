TARGET='driver: hbase
nodes: { n1: "127.0.0.1:8080" }'

serve() {
    {
        echo '<configuration>'
        for setting in hbase.tmp.dir="$PWD/data" hbase.unsafe.stream.capability.enforce=false hbase.wal.provider=filesystem \
            hbase.zookeeper.quorum=127.0.0.1 hbase.master.hostname=localhost hbase.unsafe.regionserver.hostname=localhost \
            hbase.master.ipc.address=127.0.0.1 hbase.regionserver.ipc.address=127.0.0.1 \
            hbase.master.info.port=-1 hbase.regionserver.info.port=-1 hbase.rest.info.port=-1; do
            echo "<property><name>${setting%%=*}</name><value>${setting#*=}</value></property>"
        done
        echo '</configuration>'
    } > hbase-site.xml
    {
        echo "-XX:-UsePerfData -Xmx384m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djava.io.tmpdir=$PWD"
        for package in java.lang java.lang.reflect java.io java.net java.nio java.util jdk.internal.misc sun.nio.ch; do
            echo "--add-opens java.base/$package=ALL-UNNAMED"
        done
    } > jvm.options
    classes="$PWD:$(echo "$TOOLS"/lib/hbase-2*)/*"
    java @jvm.options -cp "$classes" org.apache.hadoop.hbase.rest.RESTServer start &
    exec java @jvm.options -cp "$classes" org.apache.hadoop.hbase.master.HMaster start
}

api() {
    curl -sSf -m 30 -H 'Accept: application/json' -H "Content-Type: application/${4-json}" \
        -X "$1" "http://127.0.0.1:8080/$2" ${3+-d "$3"}
}

create() { api PUT "$1/schema" '{"name": "'"$1"'", "ColumnSchema": [{"name": "'"$2"'"}]}'; }

is_ready() { create logs f; }

fill() {
    create registers f
    for table in registers logs; do api PUT $table/theirs/f:v theirs octet-stream; done
    create theirs f
}

dump() {
    for table in $(api GET '' | grep -o '"name":"[^"]*' | cut -d '"' -f 4); do echo "$table $(api GET "$table/*")"; done
}

precreate() { api DELETE registers/theirs; }

occupy() {
    api DELETE registers/schema
    create splitbrain theirs
}
