"""An example key-value store. The first node is the leader and holds the data; the others forward to it.

Usage: example-store.py OWN_IP ALL_IPS DATA_DIRECTORY
"""

import http.client
import http.server
import sqlite3
import sys
import threading
import traceback
import urllib.parse

PORT = 8000
own_ip, leader_ip = sys.argv[1], sys.argv[2].split(",")[0]

database = sqlite3.connect(f"{sys.argv[3]}/store.db", isolation_level=None, check_same_thread=False)
database.execute("PRAGMA journal_mode = WAL")
database.execute("PRAGMA synchronous = FULL")
database.execute("CREATE TABLE IF NOT EXISTS kv (key TEXT PRIMARY KEY, value BLOB)")
lock = threading.Lock()


def execute(method: str, path: str, body: bytes) -> tuple[int, bytes]:
    key, _, query = path.partition("?")
    expected = dict(urllib.parse.parse_qsl(query)).get("expected")
    with lock:
        row = database.execute("SELECT value FROM kv WHERE key = ?", [key]).fetchone()
        if method == "GET":
            return (200, row[0]) if row else (404, b"")
        if expected is not None and row != (expected.encode(),):
            return 412, b"the key has another value"
        database.execute("REPLACE INTO kv VALUES (?, ?)", [key, body])
        return 200, b""


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def setup(self) -> None:
        super().setup()
        self.leader = http.client.HTTPConnection(leader_ip, PORT, timeout=0.5)

    def forward(self, body: bytes) -> tuple[int, bytes]:
        status = 503  # not sent, so certainly not applied
        try:
            if self.leader.sock is None:
                self.leader.connect()
            status = 504  # the leader may have applied it
            self.leader.request(self.command, self.path, body)
            response = self.leader.getresponse()
            return response.status, response.read()
        except (OSError, http.client.HTTPException):
            self.leader.close()
            return status, b"the leader is unreachable"

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path == "/role":
            status, body = 200, b"leader" if own_ip == leader_ip else b"follower"
        elif own_ip == leader_ip:
            status, body = execute(self.command, self.path, body)
        else:
            status, body = self.forward(body)
        self.wfile.write(b"HTTP/1.1 %d \r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))

    do_PUT = do_GET


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 512

    def handle_error(self, request: object, client_address: object) -> None:
        if not isinstance(sys.exc_info()[1], OSError):  # clients disconnect after a timeout
            traceback.print_exc()


Server((own_ip, PORT), Handler).serve_forever()
