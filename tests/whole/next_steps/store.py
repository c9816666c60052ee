"""Registers in the memory of n1, to which the other nodes forward. See store.yaml."""

import json
import re
import sys
import time
from contextlib import closing
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Lock
from typing import Any

FLAW, NODE = sys.argv[1:]
lock = Lock()
values: dict[str, object] = {}
attempts: dict[str, list[float]] = {}


def has_conflict(key: str, is_cas: bool) -> bool:
    """A compare-and-set is aborted if its key has several writes just before or after it."""
    start, margin = time.monotonic(), 0.2
    attempts.setdefault(key, []).append(start)
    if not is_cas:
        return False
    time.sleep(margin)
    return sum(other > start - margin for other in attempts[key]) > 4


def write(key: str, body: dict[str, Any]) -> int:
    if FLAW == "size-limit" and len(str(body["value"])) > 300:
        return 413
    if FLAW == "key-limit" and re.search(r"k\d\d+$", key):
        return 413
    if "expected" in body and values.get(key) != body["expected"]:
        return 409
    values[key] = body["value"]
    return 200


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def execute(self, body: bytes) -> tuple[int, bytes]:
        if self.path == "/":
            return 200, b""
        if NODE != "n1" and FLAW != "no-replication":
            with closing(HTTPConnection("n1", 8000)) as leader:
                leader.request(self.command, self.path, body)
                response = leader.getresponse()
                return response.status, response.read()
        if FLAW == "conflicts" and body and has_conflict(self.path, b"expected" in body):
            return 423, b""
        with lock:
            if FLAW == "slow":
                time.sleep(0.02)
            if body:
                return write(self.path, json.loads(body)), b""
            if self.path not in values:
                return 404, b""
            return 200, json.dumps({"value": values[self.path]}).encode()

    def do_GET(self) -> None:
        status, body = self.execute(self.rfile.read(int(self.headers["Content-Length"] or 0)))
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_PUT(self) -> None:
        self.do_GET()


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", 8000), Handler).serve_forever()
