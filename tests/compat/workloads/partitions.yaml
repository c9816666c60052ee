type: register
phases:
  - healthy: 2s
  - faults:
      - { pause: one, from: 1s, for: 1s }
      - { partition: { isolate: replica } }
      - { partition: { halves: random }, from: 2s, for: 2s }
    for: 8s
  - { partition: { between: [n1, n2] }, for: 8s }
  - { partition: { isolate: one, port: 8000 }, for: 8s }
  - { partition: { between: [clients, primary] }, for: 8s }
  - settle: 5s
