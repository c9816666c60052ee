TARGET='driver: zookeeper
nodes: { n1: "127.0.0.1:2181" }'
JAVA='java -XX:-UsePerfData -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1
      -cp /usr/share/java/zookeeper.jar:/usr/share/java/commons-cli.jar'

serve() {
    exec $JAVA -Dzookeeper.admin.enableServer=false org.apache.zookeeper.server.ZooKeeperServerMain 2181 data
}

client() { $JAVA org.apache.zookeeper.ZooKeeperMain -server 127.0.0.1:2181; }

# A starting server may leave the connection open.
is_ready() { timeout 5 bash -c 'exec 3<>/dev/tcp/127.0.0.1/2181 && echo srvr >&3 && grep Mode: <&3'; }

NODES='/registers /registers/k1 /k1 /warm-up /locks /splitbrain /splitbrain-theirs'

fill() { printf 'create %s theirs\n' $NODES | client; }

dump() { { echo 'ls -R /'; printf 'get %s\n' $NODES; } | client | awk '/^\// { print } /^theirs$/ { print "theirs", ++count }'; }
