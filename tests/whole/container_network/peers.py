"""Services that log how their peers and their network appear to them."""

import os
import select
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

# A state that lasts fewer seconds is a transition.
LASTING = 0.6


def log(line: str) -> None:
    os.write(1, f"{line}\n".encode())


def state(host: str) -> str:
    try:
        socket.create_connection((host, 80), timeout=0.2).close()
    except socket.gaierror:
        return "unknown"
    except ConnectionError:
        return "refused"
    except TimeoutError:
        return "silent"
    return "up"


def wait_until_up(host: str) -> None:
    while state(host) != "up":
        time.sleep(0.1)


def serve() -> None:
    listener, kept = socket.create_server(("", 80)), []
    while True:
        kept.append(listener.accept()[0])
        kept = [it for it in kept if not select.select([it], [], [], 0)[0]]
        Path("beat").write_text("beat")


def watch(host: str) -> None:
    """Logs each lasting state, and whether the first outage closes an idle connection."""
    wait_until_up(host)
    idle = socket.create_connection((host, 80))
    logged: list[str] = []
    last, since = "up", 0.0
    while True:
        began = time.monotonic()
        if (now := state(host)) != last:
            last, since = now, began
        elif began - since > LASTING and logged[-1:] != [now]:
            logged.append(now)
            log(f"{host}: {now}")
            if logged == ["up", "silent"]:
                is_closed = select.select([idle], [], [], 0)[0]
                log(f"connection to {host}: {'closed' if is_closed else 'open'}")
        time.sleep(0.05)


def view() -> None:
    script = "ip route | grep default; ip -o -4 addr show eth0 | awk '{ print $4 }'; hostname -f"
    subprocess.run(["sh", "-c", script], check=True)
    log(f"IPv6 on eth0: {'eth0' in Path('/proc/net/if_inet6').read_text()}")
    socket.socket(type=socket.SOCK_DGRAM, proto=socket.IPPROTO_ICMP).close()
    socket.socket(type=socket.SOCK_DGRAM).bind(("", 53))
    socket.create_server(("", 53)).close()
    short, qualified = map(socket.gethostbyname, ["server", "server.net_back"])
    log(f"{short} {qualified} {socket.gethostbyaddr(short)[0]}")
    with socket.create_connection(("127.0.0.11", 53)) as resolver:
        resolver.sendall(b"\0\x18id\1\0\0\1\0\0\0\0\0\0\6server\0\0\1\0\1")
        log(f"over TCP: {socket.inet_ntoa(resolver.recv(512)[-4:])}")
    log(f"outsider: {state('outsider')} {state('172.29.0.2')}")
    wait_until_up("tests")
    log(f"command: {state('tests')} {state('host.docker.internal')}")
    time.sleep(600)


def wait() -> None:
    with socket.create_server(("", 80)):
        while not Path(os.environ["SPLITBRAIN_DONE"]).exists():
            state(os.environ["SPLITBRAIN_SERVER_HOST"])
            time.sleep(0.2)


if sys.argv[1] == "watch":
    for peer in sys.argv[2:]:
        threading.Thread(target=watch, args=[peer]).start()
else:
    {"serve": serve, "view": view, "wait": wait}[sys.argv[1]]()
