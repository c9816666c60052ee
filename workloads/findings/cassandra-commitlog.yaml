# yaml-language-server: $schema=../schema.json
# Cassandra does not start after a crash and a power cut in its recovery: "Could
# not read commit log descriptor".

# It creates the next commit log in advance, and does not sync its header. It
# tolerates a missing header only in the newest log. The restart creates newer
# ones, so a power cut before it removes the old ones leaves an unreadable log.
target: cassandra
control: { set: { ignore-replay-errors: "true" } }

type: register
adapt: true
rate: 5/s
phases:
  - healthy: 2s
  - { kill: n1, for: 1s }
  - { power-cut: n1, when: { file: "CommitLog-*.log", call: unlink, at: before }, for: 60s }
  - settle: 10s
check: [durable]
