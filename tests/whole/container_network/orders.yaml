services:
  shop: { start: "exec python3 {target-dir}/orders.py serve", ports: [8080], ready: { url: / } }
