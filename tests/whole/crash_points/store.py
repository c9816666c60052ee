"""A single-node store that replaces its file on every write, and logs each call.

Usage: store.py IP safe|unlink-first
"""
import http.server
import json
import os
import sys
import threading

ip, mode = sys.argv[1:]
data = json.load(open("state")) if os.path.exists("state") else {}
lock = threading.Lock()


def call(name, function, *arguments):
    os.write(1, f"calling {name}\n".encode())
    result = function(*arguments)
    os.write(1, b"returned\n")
    return result


def save():
    temporary = f"state.{os.urandom(8).hex()}"
    content = json.dumps(data).encode()
    file = call("create", os.open, temporary, os.O_CREAT | os.O_WRONLY)
    call("truncate", os.ftruncate, file, len(content))
    call("write", os.write, file, content)
    call("fsync", os.fsync, file)
    os.close(file)
    if mode == "unlink-first" and os.path.exists("state"):
        call("unlink", os.unlink, "state")  # the bug: until the rename there is no state
    call("rename", os.rename, temporary, "state")
    directory = os.open(".", os.O_RDONLY)
    call("fsync", os.fsync, directory)
    os.close(directory)
    os.close(call("create", os.open, "marker", os.O_CREAT))
    call("unlink", os.unlink, "marker")


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        value = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with lock:
            if self.command == "PUT":
                data[self.path] = value.decode()
                save()
            status, body = (200, data[self.path].encode()) if self.path in data else (404, b"")
        self.wfile.write(b"HTTP/1.1 %d \r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))

    do_PUT = do_GET


# What it has loaded may not be durable yet.
os.fsync(os.open(".", os.O_RDONLY))
os.write(1, b"started\n")
http.server.ThreadingHTTPServer((ip, 8000), Handler).serve_forever()
