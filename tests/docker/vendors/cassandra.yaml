services:
  cassandra1: &node
    image: ${IMAGE}
    environment:
      CASSANDRA_SEEDS: cassandra1,cassandra2,cassandra3
      MAX_HEAP_SIZE: 384M
      JVM_EXTRA_OPTS: -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dcassandra.ring_delay_ms=5000
  cassandra2: *node
  cassandra3: *node
