# A minimal S3 with a directory per bucket.
TARGET='driver: seaweedfs
nodes: { n1: "127.0.0.1:8333" }'

serve() {
    mkdir buckets
    exec python3 -c '
import hashlib, http.server, pathlib
def tag(body):
    return hashlib.md5(body).hexdigest()
class Handler(http.server.BaseHTTPRequestHandler):
    def decide(self, body):
        name, _, key = self.path[1:].split("?")[0].partition("/")
        bucket = pathlib.Path("buckets", name)
        path = bucket / key
        if self.command == "PUT" and not key:
            bucket.mkdir(exist_ok=True)
        elif not bucket.exists():
            return 404, b"NoSuchBucket"
        elif self.command == "DELETE":
            path.unlink(missing_ok=True) if key else bucket.rmdir()
        elif not key:
            return 200, b"<KeyCount>%d</KeyCount>" % any(bucket.iterdir())
        elif not path.exists() and (self.command == "GET" or "If-Match" in self.headers):
            return 404, b"NoSuchKey"
        elif self.command == "GET":
            return 200, path.read_bytes()
        elif path.exists() and ("If-None-Match" in self.headers or self.headers["If-Match"] not in (None, tag(path.read_bytes()))):
            return 412, b""
        else:
            path.write_bytes(body)
        return 200, b""
    def respond(self):
        status, body = self.decide(self.rfile.read(int(self.headers.get("Content-Length", 0))))
        self.send_response(status)
        self.send_header("ETag", tag(body))
        self.end_headers()
        self.wfile.write(body)
    do_GET = do_PUT = do_DELETE = respond
http.server.HTTPServer.request_queue_size = 99
http.server.HTTPServer(("127.0.0.1", 8333), Handler).serve_forever()'
}

is_ready() { bash -c ': < /dev/tcp/127.0.0.1/8333'; }

fill() {
    for bucket in registers logs splitbrain-theirs; do
        mkdir buckets/$bucket
        echo theirs > buckets/$bucket/k1
    done
}

dump() {
    ls buckets
    grep -r '' buckets | sed 's,buckets/\([^/]*\)/,\1 ,'
}

precreate() { rm buckets/registers/k1; }
