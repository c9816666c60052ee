# yaml-language-server: $schema=../../../targets/schema.json
# Its client is ../clients/redis-py.py.
driver: shell
about: one Redis server, through the redis-py client library
nodes: 1
primary: false
settings:
  retry: [default, none]
needs:
  - { program: redis-server, debian: redis-server }
  - { program: python3, debian: python3 }
  - program: "{tools}/lib/redis-8.2.1"
    pypi: { package: redis, version: 8.2.1, checksum: "sha256:950fa56fe0e16d12f82ab793875f7516dcb3d0d42151accbdfed5a8775c971b1" }
  # redis-py imports it before Python 3.11.3.
  - program: "{tools}/lib/async-timeout-5.0.1"
    pypi: { package: async-timeout, version: 5.0.1, checksum: "sha256:39e3809566ff85354557ec2398b55e096c8364bacac9405a7a1fa429e77fe76c" }
start: exec redis-server --bind {ip} --protected-mode no --dir {data} --save "" --appendonly yes --appendfsync always
ready: { command: "redis-cli -h {ip} ping", contains: PONG }
errors: ["crashed by signal", "=== ASSERTION FAILED ==="]
version: echo 8.2.1
