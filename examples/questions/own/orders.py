"""An order API with a login and idempotency keys.

usage: orders.py IP DATABASE BUG

BUG is `none`, `ignore-key` (a retry creates another order) or `late-commit` (it responds before it commits).
"""

import json
import sqlite3
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from uuid import uuid4

IP, DATABASE, BUG = sys.argv[1:]
TOKEN = "demo-token"

lock = threading.Lock()
database = sqlite3.connect(DATABASE, check_same_thread=False)
database.execute("CREATE TABLE IF NOT EXISTS orders (id PRIMARY KEY, ref, request UNIQUE)")


def create(ref: int, request: str | None) -> str:
    if request is None or BUG == "ignore-key":
        request = str(uuid4())
    database.execute("INSERT OR IGNORE INTO orders VALUES (?, ?, ?)", (str(uuid4()), ref, request))
    if BUG != "late-commit" or database.total_changes % 100 == 0:
        database.commit()
    return str(database.execute("SELECT id FROM orders WHERE request = ?", (request,)).fetchone()[0])


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def respond(self, body: bytes) -> tuple[int, object]:
        if self.path == "/login":
            return 200, {"token": TOKEN}
        if self.headers["Authorization"] != f"Bearer {TOKEN}":
            return 401, {"error": "log in first"}
        if self.command == "POST":
            return 201, {"id": create(json.loads(body)["ref"], self.headers["Idempotency-Key"])}
        if self.path == "/orders":
            return 200, {"refs": [ref for (ref,) in database.execute("SELECT ref FROM orders")]}
        order = self.path.removeprefix("/orders/")
        row = database.execute("SELECT ref FROM orders WHERE id = ?", (order,)).fetchone()
        return (200, {"ref": row[0]}) if row else (404, {"error": "no such order"})

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with lock:
            status, response = self.respond(body)
        text = json.dumps(response).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_POST = do_GET

    def log_message(self, format: str, *args: object) -> None:
        pass


ThreadingHTTPServer.request_queue_size = 512
ThreadingHTTPServer((IP, 8080), Handler).serve_forever()
