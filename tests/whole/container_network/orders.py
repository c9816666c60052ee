"""A server that responds with how often it got an order, and a test that retries after a 500."""

import collections
import http.client
import os
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

# Each body is a packet of its own, and must not be taken for a response.
BODY = b"HTTP/1.1 200 OK\r\n\r\n%d"
orders: collections.Counter[str] = collections.Counter()


class Shop(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        orders[self.path] += 1
        body = BODY % orders[self.path]
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def order(shop: http.client.HTTPConnection, path: str) -> bytes:
    while True:
        shop.request("GET", path)
        response = shop.getresponse()
        body = response.read()
        if response.status != http.HTTPStatus.INTERNAL_SERVER_ERROR:
            return body


def test() -> None:
    shop, bodies = http.client.HTTPConnection("shop", 8080), set()
    while not Path(os.environ["SPLITBRAIN_DONE"]).exists():
        bodies.add(order(shop, f"/{time.monotonic_ns()}"))
        time.sleep(0.02)
    assert bodies == {BODY % 1}, bodies


if sys.argv[1] == "test":
    test()
else:
    ThreadingHTTPServer(("", 8080), Shop).serve_forever()
