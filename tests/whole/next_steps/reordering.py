"""A Maelstrom node that orders a write before the current value if its client has not seen that."""

import json
import sys
from typing import Any

values: dict[int, int] = {}
seen: set[tuple[str, int, object]] = set()


def execute(client: str, steps: list[list[Any]]) -> None:
    own: dict[int, int] = {}
    for step in steps:
        kind, key, value = step
        if kind == "w":
            own[key] = value
        step[2] = own.get(key, values.get(key))
        seen.add((client, key, step[2]))
    for key, value in own.items():
        if key not in values or (client, key, values[key]) in seen:
            values[key] = value


for line in sys.stdin:
    request = json.loads(line)
    body = request["body"]
    execute(request["src"], body.get("txn", []))
    body.update(type=body["type"] + "_ok", in_reply_to=body["msg_id"])
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": body}), flush=True)
