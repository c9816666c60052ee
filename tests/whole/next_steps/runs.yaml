# Commands, campaigns and incomplete recordings. `Case` in mod.rs has the fields.

- step: or use `--after-recovery`
  workload: &pause "phases: [healthy: 2s, { pause: n1, for: 1s }, healthy: 2s]"
  script: $RUN -- sh -c 'curl -so /dev/null --noproxy "*" $SPLITBRAIN_N2/status'
  edits:
    - $RUN: $RUN --after-recovery
    - "/status": "/status; until [ -e $SPLITBRAIN_DONE ]; do sleep 0.1; done"

- step: connect the command to $SPLITBRAIN_ADDRESSES
  workload: *pause
  script: >
    grep phases w.yaml >faults.yaml; splitbrain run faults.yaml -t t.yaml -- sh -c
    'until [ -e $SPLITBRAIN_DONE ]; do curl -so /dev/null --noproxy "*" localhost:8000/status; sleep 0.1; done'
  edits: ["localhost:8000": "${SPLITBRAIN_ADDRESSES%%,*}"]

- step: add a fault to `phases`
  workload: "phases: [healthy: 3s]"
  script: >
    $RUN -- sh -c 'until [ -e $SPLITBRAIN_DONE ]; do curl -so /dev/null --noproxy "*" $SPLITBRAIN_N2/status; sleep 0.1; done'
  edits: ["healthy: 3s": "healthy: 2s, { pause: n1, for: 1s }, healthy: 2s"]

- step: without `--fail-fast`
  workload: "phases: [healthy: 6s]"
  script: $RUN --set bug=stale-cache --fail-fast; splitbrain report --assume AP
  edits: [--fail-fast: ""]

- step: with more memory, or run again with `--soak`
  workload: "rate: 500/s\nphases: [healthy: 10s]"
  script: $RUN && ulimit -d 54000 && splitbrain report
  edits: ["54000": unlimited, $RUN: $RUN --time 2s --soak 10s --round 1s]

- step: choose another disk with `--results`
  workload: *pause
  script: |
    mkdir small
    unshare -rm sh -c 'mount -t tmpfs -o size=7m none small && $RUN --soak 10s --round 1s --results small'
  edits: [--results small: --results large]

- step: a longer `--soak` or `--round`
  workload: |
    check: [linearizable, available]
    clients: 4
    rate: 40/s
    phases: [healthy: 3s, { partition: { isolate: follower }, for: 12s }, healthy: 3s, { partition: { isolate: leader }, for: 12s }, healthy: 3s]
  script: $RUN --soak 30s --round 1s; splitbrain report --expect CP
  edits: [--round 1s: --round 1m]

- step: select others with `--only`
  script: >
    unshare -rm sh -c 'mount --bind -o nodev /dev/fuse /dev/fuse &&
    splitbrain audit -t t.yaml --at-once 1 --only disk,clock'
  edits: ["disk,clock": clock]
