# The services that the other files extend.
services:
  web:
    image: local/app
    command: httpd -f -h /etc
    expose: [80]
  probe:
    image: local/app
    labels: [splitbrain.job=false]
    volumes: ["./:/probe:ro"]
    healthcheck: { test: test -e /dev/shm/done, interval: 2s, retries: 60 }
