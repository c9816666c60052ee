"""An origin server. Usage: origin.py never|once|retry ADDRESS CACHE..."""

import json
import socket
import sqlite3
import sys
import time
from contextlib import suppress
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from queue import SimpleQueue
from threading import Lock, Thread

PORT = 8080
PURGE_TIMEOUT_SECONDS = 1.0
RETRY_SECONDS = 0.1


class Purger(Thread):
    """Sends purges to one cache in the background, so that no write waits for it."""

    def __init__(self, cache: str, retries: bool) -> None:
        super().__init__(daemon=True)
        self.connection = HTTPConnection(cache, PORT, timeout=PURGE_TIMEOUT_SECONDS)
        self.retries = retries
        self.paths: SimpleQueue[str] = SimpleQueue()

    def run(self) -> None:
        pending: set[str] = set()
        while True:
            while not pending or not self.paths.empty():
                pending.add(self.paths.get())
            if all(self.purge(path) for path in pending):
                pending.clear()
            elif self.retries:
                time.sleep(RETRY_SECONDS)
            else:
                print(f"purging {self.connection.host} failed:", *pending, flush=True)
                pending.clear()

    def purge(self, path: str) -> bool:
        """Returns whether the cache confirmed the purge."""
        is_reused = self.connection.sock is not None
        try:
            self.connection.request("PURGE", path)
            response = self.connection.getresponse()
            response.read()
        except (OSError, HTTPException) as error:
            self.connection.close()
            # Varnish closes idle connections, which must not lose a purge.
            return is_reused and isinstance(error, ConnectionError) and self.purge(path)
        return response.status == 200


class Objects:
    """The body of each path, stored durably in the working directory."""

    def __init__(self) -> None:
        self.lock = Lock()
        self.database = sqlite3.connect("objects.db", check_same_thread=False)
        self.database.executescript(
            "PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL;"
            "CREATE TABLE IF NOT EXISTS objects (path TEXT PRIMARY KEY, body BLOB)"
        )

    def get(self, path: str) -> bytes | None:
        query = "SELECT body FROM objects WHERE path = ?"
        with self.lock:
            rows = self.database.execute(query, (path,)).fetchall()
        return bytes(rows[0][0]) if rows else None

    def put(self, path: str, body: bytes) -> None:
        with self.lock, self.database:
            self.database.execute("REPLACE INTO objects VALUES (?, ?)", (path, body))

    def delete(self, path: str) -> None:
        with self.lock, self.database:
            self.database.execute("DELETE FROM objects WHERE path = ?", (path,))


class Origin(ThreadingHTTPServer):
    request_queue_size = 1024

    def __init__(self, address: str, purgers: list[Purger]) -> None:
        super().__init__((address, PORT), Handler)
        self.purgers = purgers
        self.objects = Objects()
        self.objects.put("/origin", json.dumps({"address": address}).encode())

    def server_bind(self) -> None:
        # The inherited method also makes a reverse DNS lookup.
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.socket.bind(self.server_address)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Origin

    def handle(self) -> None:
        # After a network or disk fault, the connection closes without a response.
        with suppress(OSError, sqlite3.OperationalError):
            super().handle()

    def do_GET(self) -> None:
        body = self.server.objects.get(self.path)
        self.respond(404 if body is None else 200, body or b"")

    def do_PUT(self) -> None:
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length)
        if len(body) < length:
            self.respond(400)
            return
        self.server.objects.put(self.path, body)
        self.purge_and_acknowledge()

    def do_DELETE(self) -> None:
        self.server.objects.delete(self.path)
        self.purge_and_acknowledge()

    def purge_and_acknowledge(self) -> None:
        for purger in self.server.purgers:
            purger.paths.put(self.path)
        self.respond(200)

    def respond(self, status: int, body: bytes = b"") -> None:
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def main() -> None:
    policy, address, *caches = sys.argv[1:]
    purgers = [Purger(it, policy == "retry") for it in caches if policy != "never"]
    for purger in purgers:
        purger.start()
    Origin(address, purgers).serve_forever()


if __name__ == "__main__":
    main()
