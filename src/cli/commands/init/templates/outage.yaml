# yaml-language-server: $schema=workload.schema.json
# The workload: the faults to inject while your test runs. The exit status of
# the test decides the result:
#
#   splitbrain run workload.yaml -- python3 example-test.py

target: cluster.yaml

# `one` is a random service, and `clients` is your test. Faults can also name
# services: $SERVICES
phases:                          # see `splitbrain list faults`
  - healthy: 2s
  - { partition: { isolate: $ISOLATED }, for: 4s }
  - healthy: 2s
  - { pause: one, for: 3s }
  - healthy: 2s
  # - { kill: one, for: 3s }
  # - { link: { node: one, delay: 200ms }, for: 5s }
  # - { power-cut: one, for: 1s }
