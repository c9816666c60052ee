services:
  server: { start: "exec python3 {target-dir}/peers.py serve", ports: [80] }
  watcher: { start: "exec python3 {target-dir}/peers.py watch server", depends-on: [server] }
