# yaml-language-server: $schema=../../../targets/schema.json
driver: external
about: one Redis server, through the redis-py client library
nodes: 1
primary: false
operations: [read, write]
settings:
  retry: [default, none]
needs:
  - { program: redis-server, debian: redis-server }
  - { program: python3, debian: python3 }
  - program: "{tools}/lib/redis-8.2.1"
    pypi: { package: redis, version: 8.2.1, checksum: "sha256:950fa56fe0e16d12f82ab793875f7516dcb3d0d42151accbdfed5a8775c971b1" }
  # redis-py imports it before Python 3.11.3.
  - program: "{tools}/lib/async-timeout-5.0.1"
    pypi: { package: async-timeout, version: 5.0.1, checksum: "sha256:39e3809566ff85354557ec2398b55e096c8364bacac9405a7a1fa429e77fe76c" }
files:
  driver.py: |
    import json, sys, threading, time

    sys.path[:0] = ["{tools}/lib/redis-8.2.1", "{tools}/lib/async-timeout-5.0.1"]
    import redis

    sys.stdin.readline()
    output = threading.Lock()
    retry = dict(retry=None) if "{retry}" == "none" else dict()
    server = redis.Redis("{ip}", socket_timeout=0.3, **retry)

    def perform(request):
        key = request["key"]
        if request["f"] == "add":
            server.incrby(key, request["value"])
        elif request["f"] == "write":
            server.set(key, json.dumps(request["value"]))
        else:
            absent = "0" if request.get("data-type") == "counter" else "null"
            return dict(type="ok", value=json.loads(server.get(key) or absent))
        return dict(type="ok")

    def serve(request):
        try:
            if request["f"] == "sleep":
                response = dict(type="ok", value=time.sleep(request["value"]))
            else:
                response = perform(request)
        except redis.RedisError as error:
            response = dict(type="info", error=str(error))
        with output:
            print(json.dumps(dict(response, id=request["id"])), flush=True)

    for line in sys.stdin:
        threading.Thread(target=serve, args=(json.loads(line),), daemon=True).start()
start: exec redis-server --bind {ip} --protected-mode no --dir {data} --save "" --appendonly yes --appendfsync always
errors: ["crashed by signal", "=== ASSERTION FAILED ==="]
version: echo 8.2.1

# /run/splitbrain/n1 is the `{data}` of n1.
external: { command: python3 /run/splitbrain/n1/driver.py, types: [counter] }
