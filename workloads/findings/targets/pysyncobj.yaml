# yaml-language-server: $schema=../../../targets/schema.json
driver: http
about: a key-value store on PySyncObj; reads and writes go through its Raft log
nodes: 3
settings:
  # The second value of each of these two patches the library at run time.
  journal: [unsynced, synced]
  snapshot-chunks: [commit, wait]     # whether an incomplete snapshot advances the commit index
  compact-after: ["5000", "300", 10 to 1000000]  # log entries
  ballast: ["0", "1000000", 0 to 10000000]  # bytes of other state, so that a snapshot has several chunks
hunt:
  stress: { compact-after: "300", ballast: "1000000" }
needs:
  - { program: python3, debian: python3 }
  - program: "{tools}/lib/pysyncobj-0.3.17"
    pypi: { package: pysyncobj, version: 0.3.17, checksum: "sha256:8aaef68141714d556173778a51bcc4e221b6fd4c971dc1240f3ab4c0d2dfe765" }
lists:
  peers: { each: "{ip}:4321", join: " " }
files:
  store.py: |
    import json, logging, os, random, sys
    from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

    sys.path.insert(0, "{tools}/lib/pysyncobj-0.3.17")
    from pysyncobj import SyncObj, SyncObjConf, SyncObjException, journal, replicated

    ME = "{ip}:4321"
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")

    def sync(path):
        descriptor = os.open(path, os.O_RDONLY)
        os.fsync(descriptor)
        os.close(descriptor)

    def after(owner, name, step):
        method = getattr(owner, name)
        setattr(owner, name, lambda self, *values: (method(self, *values), step(self))[0])

    if "{journal}" == "synced":
        after(journal.ResizableFile, "write", lambda file: file.flush())
        after(journal.MetaStorer, "storeMeta", lambda meta: (sync(meta.getPath()), sync("{data}")))

    class Registers(SyncObj):
        def __init__(self):
            options = SyncObjConf(
                journalFile="{data}/journal", fullDumpFile="{data}/snapshot",
                logCompactionMinEntries={compact-after},
                autoTickPeriod=0.01, appendEntriesPeriod=0.02, connectionRetryTime=0.5,
                onStateChanged=lambda _, state: logging.info(["follower", "candidate", "leader"][state]))
            super().__init__(ME, [peer for peer in "{peers}".split() if peer != ME], options)
            self.cells = dict()
            self.ballast = random.Random(0).randbytes({ballast})

        def _SyncObj__onMessageReceived(self, node, message):
            is_snapshot = message["type"] == "append_entries" and "prevLogIdx" not in message
            chunk = message.get("serialized")
            if "{snapshot-chunks}" == "wait" and is_snapshot and not (chunk and chunk[2]):
                message["commit_index"] = 0
            super()._SyncObj__onMessageReceived(node, message)

        @replicated
        def apply(self, f, key, expected, new):
            held = self.cells.get(key)
            applies = f == "write" or (f == "cas" and held == expected)
            if applies:
                self.cells[key] = new
            return dict(value=held, missing=held is None, applied=applies)

    class Api(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def do_POST(self):
            ask = json.loads(self.rfile.read(int(self.headers["Content-Length"]))).get
            f, status = self.path[1:], 200
            try:
                if f == "leader":
                    result = dict(leader=str(registers._getLeader()))
                elif f == "local":
                    held = registers.cells.get(ask("key"))
                    result = dict(value=held, missing=held is None)
                else:
                    result = registers.apply(f, ask("key"), ask("expected"), ask("new"), sync=True, timeout=0.9)
            except SyncObjException as error:
                status, result = 503, dict(error=str(error.errorCode))
            body = json.dumps(result).encode()
            self.send_response_only(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    registers = Registers()
    ThreadingHTTPServer.request_queue_size = 1024
    ThreadingHTTPServer.handle_error = lambda *_: None
    ThreadingHTTPServer(("{ip}", 8000), Api).serve_forever()
start: exec python3 {data}/store.py
errors: ["Fatal Python error"]
version: echo 0.3.17

http:
  port: 8000
  read:
    { method: POST, url: "http://{address}/read", body: { key: "{key}" }, value: { pointer: /value }, missing: { pointer: /missing, equals: true } }
  replica-read:
    { method: POST, url: "http://{address}/local", body: { key: "{key}" }, value: { pointer: /value }, missing: { pointer: /missing, equals: true } }
  write: { method: POST, url: "http://{address}/write", body: { key: "{key}", new: "{value}" } }
  cas:
    method: POST
    url: "http://{address}/cas"
    body: { key: "{key}", expected: "{expected}", new: "{new}" }
    mismatch: { pointer: /applied, equals: false }
  primary: { method: POST, url: "http://{address}/leader", body: { key: none }, pointer: /leader }
