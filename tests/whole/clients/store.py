"""A single-node store that serves 50 requests per second.

Usage: store.py IP queue|shed

With `queue` it serves every request in turn, however late. With `shed` it rejects what would wait 100 ms.
"""

import http.server
import sys
import threading
import time

SERVICE_TIME = 0.02
MOST_WAIT = 0.1 if sys.argv[2] == "shed" else float("inf")

data: dict[str, bytes] = {}
lock = threading.Lock()
free_at = 0.0


def serve(method: str, key: str, value: bytes) -> tuple[int, bytes]:
    global free_at
    with lock:
        now = time.monotonic()
        if free_at - now > MOST_WAIT:
            return 503, b"busy"
        free_at = max(free_at, now) + SERVICE_TIME
        wait = free_at - now
        if method == "PUT":
            data[key] = value
        response = (200, data[key]) if key in data else (404, b"")
    time.sleep(wait)
    return response


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self) -> None:
        value = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, body = serve(self.command, self.path, value)
        self.wfile.write(b"HTTP/1.1 %d \r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))

    do_PUT = do_GET


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 1024

    def handle_error(self, request: object, client_address: object) -> None:
        """Clients disconnect after a timeout."""


Server((sys.argv[1], 8000), Handler).serve_forever()
