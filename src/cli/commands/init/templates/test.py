"""An example test: every service with a port accepts connections after the faults.

Replace it with a test that uses your application and checks its invariants. Exit code 0 is a pass.
"""

import os
import socket
import sys
import time

RECOVERY_SECONDS = 30

# SPLITBRAIN_WEB_ADDRESSES has HOST:PORT of each replica of the service `web`.
addresses = {
    address
    for name, value in os.environ.items()
    if name.startswith("SPLITBRAIN_") and name.endswith("_ADDRESSES")
    for address in value.split(",")
    if ":" in address
}


def accepts(address: str) -> bool:
    host, port = address.rsplit(":", 1)
    try:
        socket.create_connection((host, int(port)), timeout=1).close()
    except OSError:
        return False
    return True


def unreachable() -> list[str]:
    return [address for address in addresses if not accepts(address)]


if not addresses:
    print("no service declares a port, so there is nothing to connect to")

# Errors are expected during the faults. splitbrain creates this file when they are over.
while not os.path.exists(os.environ["SPLITBRAIN_DONE"]):
    if down := unreachable():
        print("unreachable:", *down)
    time.sleep(0.5)

deadline = time.monotonic() + RECOVERY_SECONDS
while down := unreachable():
    if time.monotonic() > deadline:
        sys.exit(f"still unreachable {RECOVERY_SECONDS} s after the faults: {', '.join(down)}")
    time.sleep(0.5)
