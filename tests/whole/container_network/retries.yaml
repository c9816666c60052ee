services:
  ledger: { start: "exec python3 {target-dir}/retries.py ledger", ports: [50051] }
  api: { start: "exec python3 {target-dir}/retries.py api", ports: [50051], depends-on: [ledger] }
  idle: { start: exec sleep 600 }
