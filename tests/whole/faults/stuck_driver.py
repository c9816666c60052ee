"""An external driver for the directory of hangs.py. A pause leaves its running processes stuck.

Usage: stuck_driver.py DIRECTORY
"""

import json
import os
import sys
import threading
from pathlib import Path

directory = Path(sys.argv[1])
paused = directory / ".paused"
started_after_pause = paused.exists()
lock = threading.Lock()


def respond(request, outcome="ok", **fields):
    with lock:
        print(json.dumps({"id": request["id"], "type": outcome, **fields}), flush=True)


sys.stdin.readline()
for request in map(json.loads, sys.stdin):
    if request["f"] == "sleep":
        timer = threading.Timer(request["value"], respond, [request])
        timer.daemon = True
        timer.start()
    elif paused.exists() and not started_after_pause:
        respond(request, "fail", error="timed out waiting for a pooled connection")
    elif request["f"] == "write":
        new = directory / f".{os.getpid()}"
        new.write_text(json.dumps(request["value"]))
        os.replace(new, directory / request["key"])
        respond(request)
    else:
        file = directory / request["key"]
        respond(request, value=json.loads(file.read_text()) if file.exists() else None)
