# yaml-language-server: $schema=../../../targets/schema.json
driver: http
about: a key-value server on an embedded store, which handles one request at a time
nodes: 1
primary: false
settings:
  store: [sqlite, leveldb, tinydb, lowdb]
  storage: [default, safe]            # each workload says what `safe` changes
needs:
  - { program: python3, debian: python3 }
  - { program: node, debian: nodejs }
  # The wheel for x86-64, with LevelDB 1.22. It requires Python 3.11.
  - program: "{tools}/lib/plyvel-1.5.1"
    pypi: { package: plyvel, version: 1.5.1, checksum: "sha256:54f364f566470f5acaed0a00fea8860736120a711214190a17ee73dcbe1a2261" }
  - program: "{tools}/lib/tinydb-4.9.0"
    pypi: { package: tinydb, version: 4.9.0, checksum: "sha256:111f1f680978a1b7c534d698dd1d76739ff31c74c27fd26a111140b51d8b35d6" }
  - program: "{tools}/lib/lowdb-7.0.1"
    npm:
      package: lowdb
      version: 7.0.1
      before: 2027-01-01
      checksum: "sha256:8169979916e089cfc56fc6da8d0bcd701726a8ffc35659adec92743625059075"
files:
  server.py: |
    import json, os, sys, threading
    from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

    sys.path[:0] = ["{tools}/lib/plyvel-1.5.1", "{tools}/lib/tinydb-4.9.0"]
    IS_SAFE = "{storage}" == "safe"

    def sync(path):
        descriptor = os.open(path, os.O_RDONLY)
        os.fsync(descriptor)
        os.close(descriptor)

    class Sqlite:
        def __init__(self):
            import sqlite3
            self.db = sqlite3.connect("store.db", isolation_level=None, check_same_thread=False)
            self.db.execute("PRAGMA synchronous = " + ("EXTRA" if IS_SAFE else "FULL"))
            self.db.execute("CREATE TABLE IF NOT EXISTS cells (key TEXT PRIMARY KEY, value BLOB)")

        def get(self, key):
            row = self.db.execute("SELECT value FROM cells WHERE key = ?", [key]).fetchone()
            return row and row[0]

        def put(self, key, value):
            self.db.execute("REPLACE INTO cells VALUES (?, ?)", [key, value])

    class Leveldb:
        db = None

        def opened(self):
            import plyvel
            if self.db is None or self.db.closed:
                self.db = plyvel.DB("db", create_if_missing=True)
            return self.db

        def get(self, key):
            return self.opened().get(key.encode())

        def put(self, key, value):
            db = self.opened()
            try:
                db.put(key.encode(), value, sync=True)
            except Exception:
                # Reopening starts a new log, so nothing follows a partial record.
                if IS_SAFE:
                    db.close()
                raise

    class Tinydb:
        def __init__(self):
            import tinydb

            class Replacing(tinydb.JSONStorage):
                def read(self):
                    with open("db.json") as file:
                        return json.loads(file.read() or "null")

                def write(self, tables):
                    with open("db.tmp", "w") as file:
                        json.dump(tables, file)
                    sync("db.tmp")
                    os.rename("db.tmp", "db.json")
                    sync(".")

            self.db = tinydb.TinyDB("db.json", storage=Replacing if IS_SAFE else tinydb.JSONStorage)
            self.key = tinydb.where("key")

        def get(self, key):
            row = self.db.get(self.key == key)
            return row and row["value"].encode()

        def put(self, key, value):
            self.db.upsert(dict(key=key, value=value.decode()), self.key == key)

    class Api(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def do_GET(self):
            self.respond(lambda: store.get(self.path))

        def do_PUT(self):
            length = int(self.headers["Content-Length"])
            value = self.rfile.read(length)
            if len(value) == length:
                self.respond(lambda: store.put(self.path, value) or b"")

        def respond(self, operation):
            try:
                with lock:
                    body = operation()
                status, body = (404, b"") if body is None else (200, body)
            except Exception as error:
                status, body = 500, repr(error).encode()
            self.send_response_only(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    store, lock = globals()["{store}".title()](), threading.Lock()
    ThreadingHTTPServer.request_queue_size = 1024
    ThreadingHTTPServer.handle_error = lambda *_: None
    ThreadingHTTPServer(("{ip}", 8000), Api).serve_forever()
  lowdb.mjs: |
    import fs from 'node:fs';
    import http from 'node:http';
    import { text } from 'node:stream/consumers';
    import { JSONFileSyncPreset } from '{tools}/lib/lowdb-7.0.1/node_modules/lowdb/lib/node.js';

    function sync(path) {
      const descriptor = fs.openSync(path);
      fs.fsyncSync(descriptor);
      fs.closeSync(descriptor);
    }

    const db = JSONFileSyncPreset('db.json', Object());
    if ('{storage}' === 'safe') {
      db.adapter.write = (cells) => {
        fs.writeFileSync('db.tmp', JSON.stringify(cells));
        sync('db.tmp');
        fs.renameSync('db.tmp', 'db.json');
        sync('.');
      };
    }

    function respond(request, body, response) {
      if (request.method === 'PUT') {
        db.update((cells) => (cells[request.url] = body));
      }
      response.statusCode = request.url in db.data ? 200 : 404;
      response.end(db.data[request.url]);
    }

    http.createServer((request, response) => {
      text(request).then((body) => respond(request, body, response), () => response.destroy());
    }).listen(8000, '{ip}');
start: if [ {store} = lowdb ]; then exec node lowdb.mjs; else exec python3 -B server.py; fi
errors: ["Fatal Python error", "^FATAL ERROR: "]

http:
  port: 8000
  read: { method: GET, url: "/{key}", missing: 404 }
  write: { method: PUT, url: "/{key}", body: "{value}" }
