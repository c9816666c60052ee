driver: http
http:
  port: 8000                     # {address} is the node's IP and this port
  read:
    method: GET
    url: http://{address}/kv/{key}
    missing: 404                 # the key does not exist
    # value: { pointer: /value } # if the response is JSON
  # A write succeeds with status 2xx. Any other response is indeterminate. List
  # one under `fail` only if the store guarantees that nothing was applied.
  write:
    method: PUT
    url: http://{address}/kv/{key}
    body: "{value}"              # a map is sent as JSON: { value: "{value}" }
    # headers: { Idempotency-Key: "{client}-{request}" }
    fail: 503
  # Optional: compare-and-set. Sets, queues and locks are built on it.
  cas:
    method: PUT
    url: http://{address}/kv/{key}?expected={expected}
    body: "{new}"
    mismatch: 412                # the key had another value
    fail: 503
  # Optional: finds the leader, so that faults can name `leader` and `follower`.
  primary: { method: GET, url: "http://{address}/role", contains: leader }
  # Reads a node's local replica without forwarding, so that divergence shows:
  # replica-read: { method: GET, url: "http://{address}/local/{key}", missing: 404 }
  # Leader forwarding, if followers reject requests. The rejection must guarantee
  # that nothing was applied. Choose one:
  # leader: { redirect: 307 }
  # leader: { status: 421, address: /leader }     # the JSON response names it
  # leader: { contains: not leader, ask: all }    # tries each node
