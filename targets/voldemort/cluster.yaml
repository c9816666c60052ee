# yaml-language-server: $schema=../schema.json
# Untested. Each node is a host with a server and a coordinator. List yours in a target file with
# `driver: voldemort` (docs/existing-cluster.md).
driver: external
about: Voldemort through the REST API of its coordinators
access: ssh
nodes:
  n1: 192.0.2.1:8080             # reserved example addresses
  n2: 192.0.2.2:8080
  n3: 192.0.2.3:8080
operations: [read, write]
primary: false
failover-allowance: 2s
claim: { verdict: AP, says: "AP: the application resolves conflicts" }
matrix:
  - { expect: AP, workload: register-without-cas }

external:
  # Standard input carries the requests, so Python reads its program from descriptor 3.
  command: |
    exec python3 /dev/fd/3 3<<'PYTHON'
    import base64, concurrent.futures, email, http.client, json, os, sys, threading, time

    start = json.loads(sys.stdin.readline())
    COORDINATOR = start["node"]["port"] or 8080
    STORE = os.environ.get("VOLDEMORT_STORE", "splitbrain")
    SERVER = 8085  # serves only its local replica
    own = threading.local()  # per-thread connections

    def ask(port, method, key, body=None):
        if port not in own.__dict__:
            address = start["node"]["ip"], port
            own.__dict__[port] = http.client.HTTPConnection(*address, timeout=start["timeout"])
        headers = {
            "Content-Type": "text/plain",
            "X-VOLD-Request-Timeout-ms": str(int(start["timeout"] * 1000)),
            "X-VOLD-Request-Origin-Time-ms": str(int(time.time() * 1000)),
        }
        name = base64.urlsafe_b64encode(key.encode()).decode()
        own.__dict__[port].request(method, f"/{STORE}/{name}", body, headers)
        answer = own.__dict__[port].getresponse()
        return answer.status, answer.read()

    def read(port, key):
        status, body = ask(port, "GET", key)
        if status == 404:
            return {"type": "ok", "value": None}
        if status != 200:
            return {"type": "fail", "error": f"{status} {body}"}
        # Concurrent versions arrive as a multipart response. The latest wins, as in Voldemort's
        # clients.
        boundary = body.strip().split(b"\r\n")[0][2:].decode()
        parts = email.message_from_bytes(
            f'Content-Type: multipart/mixed; boundary="{boundary}"\r\n\r\n'.encode() + body
        ).get_payload()
        latest = max(parts, key=lambda part: json.loads(part["X-VOLD-Vector-Clock"])["timestamp"])
        return {"type": "ok", "value": latest.get_payload(decode=True).decode()}

    def operate(f, key, value):
        if f == "read":
            return read(COORDINATOR, key)
        if f == "replica-read":
            return read(SERVER, key)
        if f == "write":
            status, body = ask(COORDINATOR, "POST", key, str(value))
            if status != 201:
                return {"type": "info", "error": f"{status} {body}"}
            return {"type": "ok"}
        if f == "sleep":
            time.sleep(value)
            return {"type": "ok"}
        return {"type": "fail", "error": f"{f} is not supported"}

    def answer(id, f, key, value):
        try:
            outcome = operate(f, key, value)
        except (OSError, http.client.HTTPException) as error:
            own.__dict__.clear()  # a late response must not be matched to the next request
            outcome = {"type": "info", "error": str(error)}  # indeterminate
        print(json.dumps({"id": id, **outcome}) + "\n", end="", flush=True)  # one whole line

    with concurrent.futures.ThreadPoolExecutor(500) as threads:
        for line in sys.stdin:
            threads.submit(answer, **json.loads(line))
    PYTHON
