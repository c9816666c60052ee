# yaml-language-server: $schema=../../../targets/schema.json
# See ../obstore-retries.yaml.
extends: seaweedfs
driver: http
about: one SeaweedFS server with a bucket, and a pinned version of obstore
needs:
  - { program: python3, debian: python3 }
  # The wheel for x86-64. It requires Python 3.11.
  - program: "{tools}/lib/obstore-0.12.1"
    pypi: { package: obstore, version: 0.12.1, checksum: "sha256:d31b255aec88d37636d374a651f5efc684c89716ab64dea6ac89d75801933af2" }
  - program: "{tools}/lib/typing-extensions-4.16.0"
    pypi: { package: typing-extensions, version: 4.16.0, checksum: "sha256:481caa481374e813c1b176ada14e97f1f67a4539ce9cfeb3f350d78d6370c2e8" }
prepare: "{inherited}; echo s3.bucket.create -name counters | weed shell -master {first-ip}:9333"
