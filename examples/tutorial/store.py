"""A key-value store with one bug, for docs/start.md.

Usage: store.py OWN_IP ALL_IPS...

The first node is the leader and holds the data. The others forward every request to it and cache what they see.
"""
import http.client
import http.server
import sys
import threading

PORT = 8000
own_ip, leader_ip = sys.argv[1:3]
data = {}
connections = threading.local()


def serve_locally(method, key, value):
    if method == "PUT":
        data[key] = value
    return (200, data[key]) if key in data else (404, b"")


def forward(method, key, value):
    if not hasattr(connections, "leader"):
        connections.leader = http.client.HTTPConnection(leader_ip, PORT, timeout=0.5)
    try:
        connections.leader.request(method, key, value)
        response = connections.leader.getresponse()
        status, body = response.status, response.read()
    except (OSError, http.client.HTTPException):
        connections.leader.close()
        if method == "GET": return serve_locally(method, key, value)  # BUG: the cache may be stale
        return 503, b"the leader is unreachable"
    if status == 200:
        data[key] = body
    return status, body


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        value = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        serve = serve_locally if own_ip == leader_ip else forward
        status, body = serve(self.command, self.path, value)
        self.wfile.write(b"HTTP/1.1 %d \r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))

    do_PUT = do_GET


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 512

    def handle_error(self, request, address):
        if not isinstance(sys.exc_info()[1], ConnectionError):  # clients disconnect after a timeout
            super().handle_error(request, address)


Server((own_ip, PORT), Handler).serve_forever()
