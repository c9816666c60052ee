"""`POST /ORDER` charges for an order, and `GET /` lists the charges."""

import uuid
from http.client import HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.request import urlopen

LEDGER = "http://ledger:9000"


class Shop(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        for _ in range(3):
            key = uuid.uuid4()
            if self.forward(f"{LEDGER}{self.path}?key={key}", b""):
                return
        self.send_error(503)

    def do_GET(self) -> None:
        if not self.forward(LEDGER, None):
            self.send_error(503)

    def forward(self, url: str, data: bytes | None) -> bool:
        try:
            body = urlopen(url, data, timeout=1).read()
        except (OSError, HTTPException) as error:
            print("ledger:", error, flush=True)
            return False
        self.send_response(200)
        self.end_headers()
        self.wfile.write(body)
        return True


ThreadingHTTPServer(("", 8080), Shop).serve_forever()
