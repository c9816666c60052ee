# DynamoDB as a service, through a proxy on this machine that signs the requests. It is untested:
# see docs/reference/targets.md#untested-targets. Copy the file, and run it by
#
#     splitbrain run single --target service.yaml

driver: dynamodb
access: local
nodes: { n1: 127.0.0.1:8080 }    # where the proxy listens
