"""An API that retries a charge at a ledger, which responds with how often it has charged that order."""

import collections
import contextlib
import os
import socket
import socketserver
import sys
import time
from pathlib import Path

# In the range of ephemeral ports, so the number does not show which end is the server.
PORT = 50051
ROLE = sys.argv[1]
charges: collections.Counter[bytes] = collections.Counter()
pool: list[socket.socket] = []


def charge(order: bytes) -> bytes:
    charges[order] = 1 if b"idempotent" in order else charges[order] + 1
    return b"%d" % charges[order]


def forward(order: bytes) -> bytes:
    while True:
        with contextlib.suppress(OSError):
            ledger = pool.pop() if pool else socket.create_connection(("ledger", PORT), timeout=20)
            ledger.sendall(order)
            if response := ledger.recv(64):
                pool.append(ledger)
                return response
        time.sleep(0.05)


class Handler(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        with contextlib.suppress(OSError):
            while order := self.request.recv(64):
                self.request.sendall(charge(order) if ROLE == "ledger" else forward(order))


def test() -> None:
    with socket.create_connection(("api", PORT)) as api:
        counts = set()
        while not Path(os.environ["SPLITBRAIN_DONE"]).exists():
            api.sendall(f"{ROLE} {time.monotonic_ns()}".encode())
            counts.add(api.recv(64))
            time.sleep(0.05)
    assert counts == {b"1"}, "an order was charged twice"


if ROLE.startswith("test"):
    test()
else:
    socketserver.ThreadingTCPServer(("", PORT), Handler).serve_forever()
