# Two instances of an application share a lock in Redis with Sentinel. `check.py` is the test.
include: [../sentinel/compose.yaml]
services:
  app:
    image: local/app
    command: python3 /app.py
    volumes: ["./app.py:/app.py:ro"]
    expose: [8080]
    deploy: { replicas: 2 }
    depends_on: { sentinel: { condition: service_healthy } }
