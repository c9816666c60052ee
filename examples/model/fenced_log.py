#!/usr/bin/env python3
"""A log with conditional appends and fencing, for `splitbrain check --model-program`."""

import json
import sys
from typing import Any


def step(state: Any, op: Any) -> list[Any]:
    """Returns the states that can follow: none if the output is impossible."""
    length, last, token = state
    request = op["input"]
    if op["f"] == "tail":
        output: Any = [length, last]
    elif op["f"] not in ("fence", "append"):
        sys.exit(f"unknown operation {op['f']}")
    elif request["token"] < token:
        output = "fenced"
    elif op["f"] == "fence":
        output, state = length, [length, last, request["token"]]
    elif request["at"] != length:
        output = "conflict"
    else:
        output, state = length + 1, [length + 1, request["record"], token]
    return [state] if op["type"] == "info" or op["output"] == output else []


print(json.dumps({"initial": [0, None, 0], "read-only": ["tail"]}), flush=True)
for line in sys.stdin:
    batch = json.loads(line)
    print(json.dumps([step(batch["state"], op) for op in batch["operations"]]), flush=True)
