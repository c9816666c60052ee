"""Places orders while the faults last. Then every accepted order must have exactly one charge."""

import json
import os
import sys
import time
from collections import Counter
from http.client import HTTPConnection, HTTPException


def request(method: str, path: str) -> str | None:
    """The body of a successful response from the shop's published port."""
    connection = HTTPConnection("localhost", 8080, timeout=5)
    try:
        connection.request(method, path)
        response = connection.getresponse()
        return response.read().decode() if response.status == 200 else None
    except (OSError, HTTPException):
        return None
    finally:
        connection.close()


accepted: list[int] = []
while not os.path.exists(os.environ["SPLITBRAIN_DONE"]):
    order = time.time_ns()
    if request("POST", f"/{order}") is not None:
        accepted.append(order)
    time.sleep(0.1)

while (listed := request("GET", "/")) is None:
    time.sleep(0.5)
charges = Counter(json.loads(listed))
for order, count in charges.items():
    if count > 1:
        sys.exit(f"order {order} was charged {count} times")
if not accepted or any(order not in charges for order in accepted):
    sys.exit("an accepted order was not charged, or none was accepted")
