"""Polls n1 over one connection until the schedule is over. Usage: client.py [TIMEOUT]."""

import http.client
import os
import sys
import time

timeout: float | None = float(sys.argv[1]) if len(sys.argv) > 1 else None
connection = http.client.HTTPConnection(os.environ["SPLITBRAIN_N1"], timeout=timeout)
while not os.path.exists(os.environ["SPLITBRAIN_DONE"]):
    try:
        connection.request("GET", "/status")
        connection.getresponse().read()
    except TimeoutError:
        print("timed out")
        connection.close()
    time.sleep(0.05)
