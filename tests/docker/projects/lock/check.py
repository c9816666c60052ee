"""The two instances never hold the lock at the same time."""

import json
import os
import sys
import time
from http.client import HTTPConnection


def held(host: str) -> list[tuple[float, float]]:
    connection = HTTPConnection(host, 8080, timeout=10)
    connection.request("GET", "/")
    return [(start, end) for start, end in json.load(connection.getresponse())]


while not os.path.exists(os.environ["SPLITBRAIN_DONE"]):
    time.sleep(0.2)
first, second = held("app-1"), held("app-2")
if not (first and second):
    sys.exit("an instance never got the lock")
overlaps = sum(a < d and c < b for a, b in first for c, d in second)
sys.exit(f"both instances held the lock, {overlaps} times" if overlaps else 0)
