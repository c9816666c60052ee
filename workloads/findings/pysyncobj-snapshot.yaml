# yaml-language-server: $schema=../schema.json
# A deposed PySyncObj leader acknowledges its own uncommitted writes while it
# receives a snapshot of several chunks.

# `__onMessageReceived` raises the commit index for a snapshot chunk, even if
# the snapshot is incomplete and the logs have not been matched. The deposed
# leader then applies its own uncommitted entries. The workload uses 1 MB of
# state, frequent compaction and short timers.
#
# The safe variant patches the library at run time, which confirms the cause.
target: findings/pysyncobj
set: { compact-after: 300, ballast: 1000000, snapshot-chunks: commit }
control: { set: { compact-after: 300, ballast: 1000000, snapshot-chunks: wait } }

type: register
adapt: true
clients: 3
rate: 25/s
phases:
  - healthy: 2s
  - repeat: 3
    phases:
      - { partition: { isolate: leader }, for: 7s }
      - healthy: 4s
  - settle: 10s
check: [linearizable]
