# A shop that charges its customers through a ledger service. docs/existing-cluster.md has the guide.
x-python: &python
  image: python:3-alpine
  init: true

services:
  shop:
    <<: *python
    command: python3 /shop.py
    ports: ["8080:8080"]
    volumes: ["./shop.py:/shop.py:ro"]
    depends_on:
      ledger: { condition: service_healthy }

  ledger:
    <<: *python
    command: python3 /ledger.py
    volumes: ["./ledger.py:/ledger.py:ro", "charges:/data"]
    healthcheck:
      test: wget -q -O /dev/null http://127.0.0.1:9000/
      interval: 2s

volumes:
  charges:
