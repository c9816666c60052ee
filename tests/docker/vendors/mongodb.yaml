services:
  mongo1: &member
    image: ${IMAGE}
    command: mongod --replSet rs0 --bind_ip_all
  mongo2: *member
  mongo3: *member
  init:
    image: ${APP_IMAGE}
    command: python3 /initiate.py rs0/mongo1,mongo2,mongo3
    volumes: ["./initiate.py:/initiate.py:ro"]
