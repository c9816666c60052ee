"""An external driver. To test your store, change `Client` to use its client library.

splitbrain writes one JSON request per line. Each gets one response with the same `id` and a `type`:

    ok        it took effect
    mismatch  a compare-and-set found another value
    fail      it certainly did not take effect, and never will
    info      indeterminate, as after a timeout; the right choice when in doubt

Turn off the library's retries: they can apply an operation twice.
"""

from __future__ import annotations

import concurrent.futures
import http.client
import json
import queue
import sys
import time
import urllib.parse
from typing import Any

Response = dict[str, Any]

config = json.loads(sys.stdin.readline())  # `node`, `nodes`, `settings` and `timeout`
ERRORS = (OSError, http.client.HTTPException)


class Client:
    """One connection, which serves one request at a time."""

    def __init__(self, ip: str) -> None:
        self.connection = http.client.HTTPConnection(ip, 8000, timeout=0.8 * config["timeout"])
        self.connection.connect()

    def send(self, method: str, path: str, body: str = "") -> tuple[int, str]:
        self.connection.request(method, path, body.encode())
        response = self.connection.getresponse()
        return response.status, response.read().decode()

    def is_leader(self) -> bool:
        return self.send("GET", "/role") == (200, "leader")

    def execute(self, f: str, key: str, value: Any) -> Response:
        path = "/kv/" + urllib.parse.quote(key)
        if f in ("read", "replica-read"):
            status, body = self.send("GET", path)
            if status in (200, 404):
                return {"type": "ok", "value": body if status == 200 else None}
        elif f == "write":
            status, body = self.send("PUT", path, str(value))
        elif f == "cas":
            status, body = self.send("PUT", f"{path}?expected={value[0]}", str(value[1]))
        else:
            return {"type": "fail", "error": f"{f} is not supported"}
        if status in (200, 412):
            return {"type": "ok" if status == 200 else "mismatch"}
        return {"type": "fail" if status == 503 else "info", "error": f"{status} {body}"}


idle: queue.SimpleQueue[Client] = queue.SimpleQueue()


def leader() -> str | None:
    for node in config["nodes"]:
        try:
            if Client(node["ip"]).is_leader():
                return str(node["name"])
        except ERRORS:
            continue
    return None


def execute(f: str, key: str, value: Any) -> Response:
    if f == "sleep":  # tests that requests do not wait for each other
        time.sleep(value)
        return {"type": "ok"}
    if f == "primary":
        return {"type": "ok", "value": leader()}
    try:
        client = idle.get_nowait()
    except queue.Empty:
        try:
            client = Client(config["node"]["ip"])
        except ERRORS as error:
            return {"type": "fail", "error": str(error)}  # nothing was sent
    # After an exception the client is dropped, so that a late response is not mistaken for the next.
    response = client.execute(f, key, value)
    idle.put(client)
    return response


def respond(request: dict[str, Any]) -> None:
    try:
        response = execute(request["f"], request["key"], request["value"])
    except Exception as error:  # noqa: BLE001 - every request needs a response
        response = {"type": "info", "error": repr(error)}
    # A single write, so that lines do not interleave.
    print(json.dumps({"id": request["id"], **response}) + "\n", end="", flush=True)


# Hundreds of requests can hang at a partitioned node.
with concurrent.futures.ThreadPoolExecutor(500) as threads:
    for line in sys.stdin:
        threads.submit(respond, json.loads(line))
