# yaml-language-server: $schema=../schema.json
# Redis does not start after a power cut that leaves zeros at the end of its
# append-only file, even with `appendfsync always`.

# ext4 can keep the length of an append without its data. No acknowledged write
# is in that part, but `aof-load-truncated` covers only a file that ends early.
target: redis-replication@8.8.0
control: { config: { aof-load-corrupt-tail-max-size: 1000000 } }
set: { appendonly: "yes", appendfsync: always }

type: register
adapt: true
rate: 40/s
phases:
  - healthy: 2s
crash-states: 20s
check: [durable]
