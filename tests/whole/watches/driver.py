"""An external driver with its own in-memory store, for one node."""
import json, sys, threading

bug = json.loads(sys.stdin.readline())["settings"]["bug"]
existing, history, cursors = set(), [], {}  # revision N is history[N - 1]
registers = {}
output = threading.Lock()

def write(prefix, changes):
    deleted = [name for name, value in changes if value is None and (prefix, name) in existing]
    effective = [[name, value] for name, value in changes if value is not None or name in deleted]
    existing.update((prefix, name) for name, value in effective)
    existing.difference_update((prefix, name) for name in deleted)
    if effective:
        history.append((prefix, effective))
    return [len(history), deleted]

def receive(prefix, client):
    events = [
        [revision, name, value]
        for revision, (of, changes) in enumerate(history[cursors[client] - 1:], cursors[client])
        for name, value in changes
        if of == prefix and not (bug == "drops-deletions" and value is None)
    ]
    cursors[client] = max(cursors[client], len(history) + 1)
    return [["events", events]] if events else []

def respond(id, value=None):
    with output:
        print(json.dumps({"id": id, "type": "ok", "value": value}), flush=True)

for request in map(json.loads, sys.stdin):
    id, f, key, value = (request[field] for field in ("id", "f", "key", "value"))
    if f == "sleep":
        threading.Timer(value, respond, [id]).start()
    elif f == "write":
        registers[key] = value
        respond(id)
    elif f in ("read", "replica-read"):
        respond(id, registers.get(key))
    elif f in ("put", "delete", "batch"):
        respond(id, write(key, value))
    elif f == "watch":
        cursors[request["client"]] = value or len(history) + 1
        respond(id, len(history))
    elif f == "receive":
        respond(id, receive(key, request["client"]))
    else:
        respond(id)
