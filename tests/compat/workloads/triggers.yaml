type: register
phases:
  - healthy: 2s
  - faults:
      - { partition: { isolate: primary }, until: new-leader }
      - { kill: replica, when: { log: "receiving snapshot" }, for: 2s }
    for: 10s
  - faults:
      - { pause: primary, until: write-elsewhere }
      - { link: { node: replica, delay: 50ms }, until: others-end }
    for: 10s
  - { power-cut: n2, when: { file: "*.snap", call: fsync, at: after }, for: 5s }
  - { restart: all, rolling: 2s, for: 9s }
  - { admin: { operation: transfer-leader, to: n2 }, for: 2s }
  - { run: { node: n2, command: "touch {data}/full", undo: "rm {data}/full" }, for: 2s }
  - settle: 5s
