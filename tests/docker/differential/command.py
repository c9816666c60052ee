"""Connects to `web` until the faults are over, and listens for containers on port 9099."""

import contextlib
import os
import socket
import time

with socket.create_server(("", 9099)):
    while not os.path.exists(os.environ["SPLITBRAIN_DONE"]):
        with contextlib.suppress(OSError), socket.create_connection((os.environ["SPLITBRAIN_WEB_HOST"], 80), 1) as web:
            web.sendall(b"GET /hostname HTTP/1.0\r\n\r\n")
            web.recv(1000)
        time.sleep(0.2)
