"""Records charges. `POST /ORDER?key=KEY` adds one, unless the key is known. `GET /` lists them."""

import json
import sqlite3
from http.server import BaseHTTPRequestHandler, HTTPServer

db = sqlite3.connect("/data/ledger.db", isolation_level=None)
# The default level does not sync the removal of the journal, which is the commit.
db.execute("PRAGMA synchronous = EXTRA")
db.execute("CREATE TABLE IF NOT EXISTS charges (key TEXT PRIMARY KEY, order_id INTEGER)")


class Ledger(BaseHTTPRequestHandler):
    timeout = 1

    def do_POST(self) -> None:
        order, _, key = self.path[1:].partition("?key=")
        db.execute("INSERT OR IGNORE INTO charges VALUES (?, ?)", (key, order))
        self.respond("")

    def do_GET(self) -> None:
        self.respond(json.dumps([row[0] for row in db.execute("SELECT order_id FROM charges")]))

    def respond(self, body: str) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(body.encode())


HTTPServer.request_queue_size = 128
HTTPServer(("", 9000), Ledger).serve_forever()
