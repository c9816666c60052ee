"""Takes a lock in a loop. `GET /` lists when it held the lock, on the clock that all nodes share."""

import json
import threading
import time
from http.server import BaseHTTPRequestHandler, HTTPServer

import redis  # type: ignore[import-not-found]

held: list[tuple[float, float]] = []


def work() -> None:
    sentinels = [(f"sentinel-{number}", 26379) for number in (1, 2, 3)]
    client = redis.Sentinel(sentinels, socket_timeout=0.5).master_for("cache", socket_timeout=0.5)
    while True:
        try:
            with client.lock("invoice", timeout=3, sleep=0.02):
                start = time.monotonic()
                time.sleep(0.2)
                held.append((start, time.monotonic()))
        except redis.RedisError as error:
            print(repr(error)[:100])
        time.sleep(0.05)


class Held(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(held).encode())


threading.Thread(target=work, daemon=True).start()
HTTPServer(("", 8080), Held).serve_forever()
