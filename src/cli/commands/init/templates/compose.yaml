# yaml-language-server: $schema=target.schema.json
# The target: the services of a Compose file. Each run starts them in a sandbox
# with empty volumes. splitbrain neither pulls nor builds, so run
# `docker compose pull` and `docker compose build` first.

compose: $FILE
# profiles: [cluster]
# env-file: test.env

# With a driver, splitbrain's own clients test a database among the services,
# and no command is needed: `splitbrain run register --target cluster.yaml`.
# driver: postgres               # see `splitbrain list targets`
# service: db                    # one or a list, each as NAME or NAME:PORT
# user: postgres
# password: { env: PGPASSWORD }
