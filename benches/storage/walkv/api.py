"""The HTTP API: GET, PUT and DELETE of /keys/KEY. A PUT with `expected` is a compare-and-set."""

import json
import os
import sys
import threading
from contextlib import suppress
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer

from database import Database


class Server(ThreadingTCPServer):
    """Unlike HTTPServer, it starts without a DNS lookup."""

    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 1024

    def __init__(self, port: int, database: Database) -> None:
        super().__init__(("", port), Handler)
        self.database = database
        self.lock = threading.Lock()

    def get(self, key: str) -> str | None:
        with self.lock:
            return self.database.get(key)

    def put(self, key: str, value: str | None, expected: str | None = None) -> bool:
        """Returns False if the key does not have the expected value."""
        with self.lock:
            if expected is not None and self.database.get(key) != expected:
                return False
            try:
                self.database.put(key, value)
            except OSError as error:
                # The state of the files is unknown, so the lock is held until the process exits.
                try:
                    print(f"cannot write: {error}", file=sys.stderr, flush=True)
                finally:
                    os._exit(1)
            return True


class Handler(BaseHTTPRequestHandler):
    server: Server
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    @property
    def key(self) -> str:
        return self.path.removeprefix("/keys/")

    def do_GET(self) -> None:
        value = self.server.get(self.key)
        self.respond(HTTPStatus.NOT_FOUND if value is None else HTTPStatus.OK, value or "")

    def do_PUT(self) -> None:
        try:
            body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))))
        except ValueError:
            body = None
        if not isinstance(body, dict) or not isinstance(body.get("value"), str):
            self.respond(HTTPStatus.BAD_REQUEST, "the body must be JSON with a string `value`")
        elif self.server.put(self.key, body["value"], body.get("expected")):
            self.respond(HTTPStatus.OK)
        else:
            self.respond(HTTPStatus.CONFLICT)

    def do_DELETE(self) -> None:
        self.server.put(self.key, None)
        self.respond(HTTPStatus.OK)

    def respond(self, status: HTTPStatus, text: str = "") -> None:
        body = text.encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def handle(self) -> None:
        # A client closes its connection after a timeout, which is no error of the server.
        with suppress(ConnectionError, TimeoutError):
            super().handle()
