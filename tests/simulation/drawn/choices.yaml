# The parts of the drawn workload files. A change gives every seed another file.
#
# A choice is drawn with the probability `share`, if the workload has one of the tags in `only` and none in `except`.
# Its tags are its type, the names of the choices drawn so far, `one-node`, `emulated`, `several`, `diverging`, and the fault that the
# store's flaw requires: `needs-crash`, `needs-partition` or `any-fault`.

target: |
  driver: memory
  warm-up: 100ms
  start: exec true

# Operations per second, of all clients of a workload.
rate: 48

# With their weights.
types:
  register: 9
  set: 5
  counter: 4
  g-counter: 1
  pn-counter: 1
  queue: 4
  priority-queue: 1
  log: 2
  ids: 1
  names: 1
  stock: 1
  causal: 1
  text: 1
  bank: 3
  list-append: 2
  rw-register: 2

# In the order of the schedule.
phases:
  - { name: start, share: 0.8, values: ["healthy: 2s", "healthy: 3s"] }
  - { name: empty-start, share: 0.2, except: [start], values: ["healthy: 0s"] }
  - { name: fault, only: [needs-crash], values: ["{ kill: all, for: 1s }", "{ kill: all, for: 2s }"] }
  - { name: fault, only: [needs-partition], values: ["{ partition: { isolate: n3 }, for: 3s }"] }
  - { name: no-fault, share: 0.12, except: [fault, empty-start], values: ["healthy: 4s"] }
  - name: fault
    share: 0.75
    except: [fault, no-fault, one-node]
    values: &partial
      - "{ kill: one, for: 2s }"
      - "{ pause: n2, for: 2s }"
      - "{ stop: n1, for: 2s }"
      - "{ kill: [n1, n2], for: 1s }"
      - "{ partition: { isolate: one }, for: 2s }"
      - "{ partition: halves, for: 2s }"
      - "{ partition: { bridge: n2 }, for: 2s }"
  - name: fault
    except: [fault, no-fault]
    values: &total ["{ kill: all, for: 2s }", "{ pause: all, for: 2s }", "{ stop: all, for: 1s }"]
  - { name: two-faults, share: 0.2, only: [fault], values: ["healthy: 1s", "healthy: 2s"] }
  - { name: second, share: 0.7, only: [two-faults], except: [one-node], values: *partial }
  - { name: second, only: [two-faults], except: [second], values: *total }
  - { name: end, only: [empty-start], values: ["healthy: 3s"] }
  - { name: end, share: 0.75, only: [fault], except: [end], values: ["healthy: 2s"] }
  - { name: settle, share: 0.55, values: ["settle: 3s"] }

# The first value that is drawn for a field stands.
fields:
  - name: operations
    share: 0.4
    only: [register]
    values: ["read: 1, write: 1", "read: 9, write: 1", "read: 1, write: 9", "read: 3, write: 2, delete: 1", "write: 1"]
  - { name: operations, share: 0.4, only: [set, counter, pn-counter], values: ["add: 9, read: 1", "add: 1, read: 4", "add: 1"] }
  - { name: operations, share: 0.4, only: [queue, priority-queue], values: ["enqueue: 3, dequeue: 1", "enqueue: 1, dequeue: 2", "enqueue: 1"] }
  - { name: operations, share: 0.4, only: [log], values: ["send: 4, poll: 1", "send: 1"] }
  - { name: operations, share: 0.4, only: [bank], values: ["transfer: 4, read: 1", "transfer: 1"] }
  - { name: keys, share: 0.45, values: ["1", "1", "3", "5", "10", "20"] }
  - { name: writes-per-key, share: 0.15, except: [bank, ids], values: [auto, "10", "50"] }
  - { name: routing, share: 0.2, except: [one-node], values: [failover, per-request] }
  - { name: retries, share: 0.25, except: [emulated], values: ["1", "3"] }
  - { name: timeout, share: 0.15, values: [500ms, 2s] }
  - { name: long-timeout, share: 0.05, values: [4s] }
  - { name: key-choice, share: 0.1, only: [register], values: [targeted] }
  - { name: value-size, share: 0.05, only: [register], values: [32B] }
  - { name: promise, share: 0.08, values: [the data stays correct] }
  - { name: adapt, share: 0.1, except: [several], values: ["true"] }
  - { name: assume, share: 0.2, only: [register, set, counter], except: [promise], values: [AP, mixed, neither] }
  - { name: diverges, share: 0.3, only: [diverging], values: ["true"] }
  - { name: diverges, share: 0.05, values: ["true"] }
  - { name: loses, share: 0.1, values: ["true"] }

  - { name: check, share: 0.1, values: [durable] }
  - { name: check, share: 0.15, only: [register, set, counter, g-counter, pn-counter], values: [convergent, eventual] }
  - { name: check, share: 0.3, only: [register], values: [linearizable, cache, read-your-writes, "linearizable, durable", "read-your-writes, durable"] }
  - { name: check, share: 0.3, only: [set], values: [linearizable, set-full, "set-full, durable"] }
  - { name: check, share: 0.3, only: [counter], values: [linearizable, eventual-counter, "linearizable, durable"] }
  - { name: check, share: 0.3, only: [g-counter, pn-counter], values: [eventual-counter, "eventual-counter, durable"] }
  - name: check
    share: 0.4
    only: [queue, priority-queue]
    values: [linearizable, total-queue, at-least-once, at-most-once, "at-most-once, durable"]
  - { name: check, share: 0.3, only: [log], values: [log, "log, durable"] }
  - { name: check, share: 0.3, only: [ids, names], values: [unique-ids, "unique-ids, durable"] }
  - { name: check, share: 0.3, only: [stock], values: [stock, "stock, durable"] }
  - { name: check, share: 0.3, only: [bank], values: [bank, "bank, durable"] }
  - name: check
    share: 0.3
    only: [list-append, rw-register]
    values: [snapshot-isolation, read-committed, "strict-serializable, durable"]

  # Each limit is followed by a tighter one.
  - { name: expect, share: 0.25, values: [lost<10, lost<3, lost=0] }
  - { name: expect, share: 0.1, only: [register], except: [check, operations], values: [stale-by<60s, stale-by<30s] }
  - { name: expect, share: 0.06, values: [errors<90%, errors<25%, errors<2%] }
  - { name: expect, share: 0.06, values: [uptime>10%, uptime>75%, uptime>98%] }
  - { name: expect, share: 0.04, except: [empty-start], values: [p50<500ms, p50<100ms] }
  - { name: expect, share: 0.04, only: [fault], values: [outage<15s, outage<1s] }
  - { name: expect, share: 0.04, only: [end], values: [recovery<10s, recovery<5s] }

# The limits that a correct store may violate.
tight: [errors<25%, errors<2%, uptime>75%, uptime>98%, outage<1s, p50<500ms, p50<100ms]

# The values that omitted fields have.
defaults:
  - { name: keys, values: ["10"] }
  - { name: writes-per-key, only: [register, counter, queue, rw-register], except: [keys], values: [auto] }
  - { name: timeout, values: [1s] }
  - { name: routing, except: [one-node], values: [sticky] }
