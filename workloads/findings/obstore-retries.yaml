# yaml-language-server: $schema=../schema.json
# After a 503, obstore 0.12.1 repeats a conditional write. If the first attempt
# took effect, the second fails its precondition, and the caller is told of a
# conflict. The usual read-modify-write loop then counts twice.

# The retry comes from `RetryableRequest::send` in obstore's crate
# `object_store`. boto3 does the same through `TransientRetryableChecker` in
# botocore, and the AWS SDK for JavaScript through `isTransientError` in
# `@smithy/core`. https://github.com/aws/aws-sdk-java-v2/issues/6580 reports it
# for the Java SDK.
target: findings/seaweedfs-obstore
env: { RETRIES: default }
control: { env: { RETRIES: none } }

code: findings/obstore-counter.py
type: counter
adapt: true
clients: 1                            # so no conflict is real
timeout: 10s                          # leaves time for the retries
phases:
  - healthy: 2s
  - { link: { to: clients, http-errors: 10% }, for: 12s }
  - healthy: 3s
  - settle: 15s
