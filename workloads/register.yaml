# yaml-language-server: $schema=schema.json
# Tests registers during network partitions: linearizability, convergence after
# the heal, and which nodes stay available for reads and writes.

# A register holds one value and supports read, write and compare-and-set.
type: register

# Replaces what the target lacks, such as cas or a leader.
adapt: true

# Relative weights. A cas (compare-and-set) writes only if the register still
# holds the value that the client expects.
operations: { read: 5, write: 3, cas: 2 }

# Few active keys, so that clients contend for them. A fifth of them last the
# whole run. The others are replaced after 50 writes, so the last write to some
# keys falls inside a partition, where it may be lost.
keys: 10
writes-per-key: 50

# Clients per node; they are partitioned together with their node. The rate is
# per client, and `up to` follows what the store serves. After the
# timeout, an operation's outcome is indeterminate.
clients: 5
rate: up to 50/s
timeout: 1s

phases:
  - healthy: 3s                       # baseline without faults
  - partition: { isolate: follower }  # a random follower
    for: 12s
  - healthy: 4s                       # the partition is healed
  - partition: { isolate: leader }    # the current leader
    for: 12s
  - healthy: 4s                       # measures recovery
  - settle: 15s                       # final reads until all nodes agree, at most 15 s

check:
  - linearizable                      # each key behaves like a single copy
  - convergent                        # all nodes agree, no acknowledged write is lost
  - available                         # which nodes served during the partitions
