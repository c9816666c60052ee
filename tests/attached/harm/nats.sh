TARGET='driver: nats
nodes: { n1: "127.0.0.1:4222" }'

serve() { exec nats-server --addr 127.0.0.1 --jetstream --store_dir .; }

# Runs Python code with `request` and `api`.
client() {
    python3 -c '
import base64, json, socket, sys
server = socket.create_connection(("127.0.0.1", 4222), 10).makefile("rwb")
server.write(b"CONNECT {\"verbose\":false}\r\nSUB inbox 1\r\n")
def request(subject, body):
    server.write(f"PUB {subject} inbox {len(body)}\r\n{body}\r\n".encode())
    server.flush()
    while not server.readline().startswith(b"MSG"):
        pass
    response = json.loads(server.readline())
    assert "error" not in response, response
    return response
def api(action, **body):
    return request("$JS.API.STREAM." + action, json.dumps(body))
def create(name, subjects, **config):
    api("CREATE." + name, name=name, subjects=[subjects], allow_direct=True, **config)
exec(sys.argv[1])' "$1"
}

is_ready() { client 'api("NAMES")'; }

fill() {
    client '
create("logs", "logs.>", max_msgs=3)
create("splitbrain", "splitbrain.>", max_msgs=3)
create("KV_registers", "$KV.registers.>", max_msgs_per_subject=1, discard="new")
for root in "logs", "splitbrain", "$KV.registers":
    for key in "k1", "k2", "k3":
        request(f"{root}.{key}", "theirs")'
}

dump() {
    client '
for stream in api("LIST")["streams"] or []:
    name = stream["config"]["name"]
    print(name, stream["config"])
    for subject, count in api("INFO." + name, subjects_filter=">")["state"].get("subjects", {}).items():
        message = api("MSG.GET." + name, last_by_subj=subject)["message"]
        print(name, subject, count, message["seq"], base64.b64decode(message["data"]))'
}

precreate() {
    client '
api("DELETE.KV_registers")
create("KV_registers", "$KV.registers.>", max_msgs_per_subject=1, discard="new")'
}

occupy() {
    client '
create("splitbrain-logs", "splitbrain-logs.>", max_msgs=1)
request("splitbrain-logs.k1", "theirs")'
}
