"""Places orders until the schedule ends, then checks that every accepted order is stored."""

import os
import sys
import time
import uuid
from http.client import HTTPConnection, HTTPException


def request(method: str, path: str) -> str | None:
    """The body of a successful response from the published port of `web`."""
    connection = HTTPConnection("127.0.0.1", 8080, timeout=3)
    try:
        connection.request(method, path)
        response = connection.getresponse()
        return response.read().decode() if response.status == 200 else None
    except (OSError, HTTPException):
        return None
    finally:
        connection.close()


accepted: set[str] = set()
while not os.path.exists(os.environ["SPLITBRAIN_DONE"]):
    # The data of earlier runs may still be there.
    order = uuid.uuid4().hex
    if request("POST", f"/{order}") is not None:
        accepted.add(order)
    time.sleep(0.2)
if not accepted:
    sys.exit("no order was accepted")

# The worker may have a backlog, so the test waits for as long as it makes progress.
missing, progress = accepted, time.monotonic()
while missing and time.monotonic() - progress < 12:
    time.sleep(0.5)
    if stored := missing & set((request("GET", "/") or "").split()):
        missing, progress = missing - stored, time.monotonic()
sys.exit(f"{len(missing)} of {len(accepted)} orders lost" if missing else 0)
