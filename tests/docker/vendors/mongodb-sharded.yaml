services:
  router:
    image: ${IMAGE}
    command: mongos --configdb config/config1:27017,config2:27017,config3:27017 --bind_ip_all
    deploy: { replicas: "${ROUTERS:-1}" }
  config1: &config
    image: ${IMAGE}
    command: mongod --configsvr --replSet config --port 27017 --bind_ip_all
  config2: *config
  config3: *config
  shard1a: &shard
    image: ${IMAGE}
    command: mongod --shardsvr --replSet shard1 --port 27017 --bind_ip_all
  shard1b: *shard
  shard1c: *shard
  init:
    image: ${APP_IMAGE}
    command: python3 /initiate.py config/config1,config2,config3 shard1/shard1a,shard1b,shard1c
    volumes: ["./initiate.py:/initiate.py:ro"]
