# yaml-language-server: $schema=target.schema.json
# The target: how to start a node, and how clients talk to it.
# After each change, verify it with `splitbrain driver-test cluster.yaml`.
#
# To change a built-in target instead, start a file with `extends: etcd`.
# `splitbrain show etcd` prints that recipe.

nodes: 3

# Each node has its own /tmp, as it would on its own machine.
private-tmp: true

# Placeholders with one item per node.
lists:
  peers: { each: "{ip}", join: "," }

# Runs a node's server in the foreground, and again after a crash. Each node has
# its own {node} name, {index}, {ip} and {data} directory, where the command
# starts. {target-dir} is the directory of this file.
start: exec python3 {target-dir}/example-store.py {ip} {peers} {data}

# A log line that matches one of these fails the run.
errors: ["^Traceback"]

# Bootstrapping. {first-ip} is the first node's address, and {shared} is a
# directory of all nodes, for tokens and certificates.
# setup: make-certificates {shared}            # once, before any node starts
# after-start: storectl join {first-ip} {ip}   # on each node, until it succeeds
# prepare: storectl --at {first-ip} create-db  # once, after all have started
# ready: { http: "http://{ip}:8000/health", within: 30s }

# The time after a partition begins that does not count against availability.
# failover-allowance: 5s

# A run waits up to 90 s for an isolated leader to be replaced, unless it never is.
# failover: false

# Finds the leader with a command, if the driver cannot.
# primary: { command: "storectl --at {ip} role", contains: leader }

# These decide what `splitbrain hunt` can reach. A setting is a placeholder, as in
# `--snapshot-count {snapshot-count}`, and its first value is the default. Stress
# values make rare code run within seconds.
# settings: { snapshot-count: [10000, 100] }
# hunt: { stress: { snapshot-count: [100] } }

# Operations that a hunt runs during and between other faults.
# admin:
#   transfer-leader: storectl --at {ip} move-leader {to}
#   snapshot: storectl --at {ip} snapshot
# members:
#   remove: storectl --at {at} remove {ip}
#   start: rm -rf {data}/*; {start}
