"""Last-write-wins registers. Each node pushes its writes to the others until they acknowledge them.

usage: store.py BEHAVIOUR IP IP,IP,IP

correct      nothing else
delayed      a write becomes visible after 2 s
read-repair  a failed push is not retried, but a read pushes its key again
gives-up     a failed push is not retried
resyncs      a failed push is not retried, but a node that starts gets all data
garbles      a retried push carries another value
"""

import json
import socket
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

PORT = 7000
RETRY = 0.3
behaviour, me = sys.argv[1:3]
peers = [ip for ip in sys.argv[3].split(",") if ip != me]
versions: dict[str, dict[float, str]] = {}
# By peer, key and stamp: when it was last pushed.
pending: dict[tuple[str, str, float], float] = {}
lock = threading.Lock()
udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)


def send(peer: str, key: str, stamp: float, value: str | None) -> None:
    """Without a value, it is an acknowledgement."""
    udp.sendto(json.dumps([key, stamp, value]).encode(), (peer, PORT))


def push(key: str, stamp: float) -> None:
    for peer in peers:
        send(peer, key, stamp, versions[key][stamp])
        if behaviour not in ("gives-up", "read-repair", "resyncs"):
            pending[peer, key, stamp] = time.time()


def receive() -> None:
    while True:
        message, (peer, _) = udp.recvfrom(1000)
        key, stamp, value = json.loads(message)
        with lock:
            if not key:
                for known, values in versions.items():
                    send(peer, known, *max(values.items()))
                    # A burst would overflow the receiver's buffer.
                    time.sleep(0.003)
            elif value is None:
                pending.pop((peer, key, stamp), None)
            else:
                versions.setdefault(key, {})[stamp] = value
                send(peer, key, stamp, None)


def retry() -> None:
    suffix = "000" if behaviour == "garbles" else ""
    while True:
        time.sleep(RETRY)
        with lock:
            for (peer, key, stamp), pushed in pending.items():
                if pushed + RETRY < time.time():
                    send(peer, key, stamp, versions[key][stamp] + suffix)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def respond(self, status: int, body: str = "") -> None:
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    def do_GET(self) -> None:
        key = self.path[1:]
        horizon = time.time() - (2 if behaviour == "delayed" else 0)
        with lock:
            visible = [it for it in versions.get(key, {}).items() if it[0] <= horizon]
        if not visible:
            return self.respond(404)
        stamp, value = max(visible)
        if behaviour == "read-repair":
            threading.Timer(0.08, push, (key, stamp)).start()
        return self.respond(200, value)

    def do_PUT(self) -> None:
        key, value = self.path[1:].split("/")
        with lock:
            stamp = time.time()
            versions.setdefault(key, {})[stamp] = value
            push(key, stamp)
        self.respond(200)


udp.bind((me, PORT))
if behaviour == "resyncs":
    # An empty key asks for all data.
    for other in peers:
        send(other, "", 0, None)
for task in (receive, retry):
    threading.Thread(target=task, daemon=True).start()
ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer((me, PORT), Handler).serve_forever()
