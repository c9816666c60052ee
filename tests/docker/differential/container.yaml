# What a container sees of its process, files and mounts.
x-probe: &probe
  extends: { file: base.yaml, service: probe }
  entrypoint: [sh, /probe/container.sh]
x-healthy: &healthy { condition: service_healthy }

services:
  web:
    extends: { file: base.yaml, service: web }
    depends_on: { root: *healthy, user: *healthy, terminal: *healthy, confined: *healthy }
  root:
    <<: *probe
    command: >
      /data /data/nested /pylib/redis /pylib/bson /missing /etc/masked /scratch /tools /root /small
      /plain /script /data/owned /run/secrets/token /run/secrets/file
    environment: [PYTHONPATH, REMOVED, EMPTY=]
    env_file: variables.env
    volumes:
      - data:/data
      - /data/nested
      - seeded:/pylib/redis
      - empty:/pylib/bson:nocopy
      - ../missing:/missing
      - /dev/null:/etc/masked
      - /dev/urandom:/dev/random
      - { type: tmpfs, target: /small, tmpfs: { size: 8k, mode: 0750 } }
    tmpfs: [/scratch, "/tools:exec", /root]
    configs:
      - { source: text, target: /plain }
      - { source: text, target: /script, mode: 0555 }
      - { source: text, target: /data/owned, mode: "640", uid: "70", gid: "71" }
    secrets: [token, { source: file, mode: 0400 }]
  user:
    <<: *probe
    command: /scratch /plain /private /work
    user: "999"
    group_add: [postgres, "1234"]
    working_dir: /work
    stdin_open: true
    shm_size: 16m
    environment: [LIMITS=1]
    ulimits: { nofile: { soft: 500, hard: 600 }, core: 0 }
    tmpfs: ["/scratch:mode=700,uid=999"]
    configs:
      - { source: text, target: /plain }
      - { source: text, target: /private, mode: 0400 }
  terminal: { <<: *probe, user: postgres, tty: true, init: true }
  confined: { <<: *probe, read_only: true, cap_drop: [NET_RAW], tmpfs: ["/dev/shm:size=2m"] }
  shell:
    image: local/app
    # The loop gives a power cut something to discard.
    command: sh -c 'while sleep 0.5; do date >>/tmp/dates; done & exec sh'
    tty: true
    stdin_open: true
    labels: [splitbrain.job=false]
    volumes: ["/dev/shm:/dev/shm"]

volumes: { data: , seeded: , empty: }
configs:
  text: { content: a line }
secrets:
  token: { environment: SHORT }
  file: { file: /dev/null }
