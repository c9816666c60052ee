#!/bin/sh
# Configures Cassandra from the variables of the official image. Timeouts and failure detection keep their defaults.
set -e
cat >/etc/cassandra.yaml <<END
cluster_name: ${CASSANDRA_CLUSTER_NAME:-Test Cluster}
num_tokens: 16
partitioner: org.apache.cassandra.dht.Murmur3Partitioner
commitlog_sync: periodic
commitlog_sync_period: 10000ms
endpoint_snitch: SimpleSnitch
seed_provider:
  - class_name: org.apache.cassandra.locator.SimpleSeedProvider
    parameters: [{ seeds: "$CASSANDRA_SEEDS" }]
END
cat >/etc/logback.xml <<END
<configuration>
  <appender name="log" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d %level %msg%n</pattern></encoder>
  </appender>
  <root level="INFO"><appender-ref ref="log"/></root>
</configuration>
END
# shellcheck disable=SC2086 # a list of options
exec /opt/java/bin/java @/etc/jvm.options "-Xmx$MAX_HEAP_SIZE" $JVM_EXTRA_OPTS -Djdk.attach.allowAttachSelf=true \
    -Dcassandra.config=file:///etc/cassandra.yaml -Dlogback.configurationFile=/etc/logback.xml \
    -Dcassandra.storagedir=/var/lib/cassandra -Dcassandra-foreground=yes \
    -cp '/opt/cassandra/*' org.apache.cassandra.service.CassandraDaemon
