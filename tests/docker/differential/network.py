"""Prints what a container sees of the network. It contacts only its own project."""

import os
import socket
import struct
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

RESOLVER = ("127.0.0.11", 53)
NAMES = "web WEB web. web.demo_front demo-web-1 demo-web-1.demo_front shop shop.demo_front store store.demo_back"


def attempt(look: Callable[..., object], *arguments: object) -> object:
    try:
        return look(*arguments)
    except ConnectionRefusedError:
        return "refused"
    except OSError:
        return "failed"


def fact(name: str, look: Callable[..., object], *arguments: object) -> None:
    print(f"fact {name}: {attempt(look, *arguments)}")


def addresses(name: str) -> list[str]:
    return sorted(socket.gethostbyname_ex(name)[2])


def connect(host: str, port: int = 80) -> str:
    socket.create_connection((host, port), timeout=1).close()
    return "connected"


def query(kind: int, transport: socket.SocketKind) -> str:
    message = struct.pack(">6H", 1, 256, 1, 0, 0, 0) + b"\3web\0" + struct.pack(">2H", kind, 1)
    prefix = struct.pack(">H", len(message)) if transport == socket.SOCK_STREAM else b""
    with socket.socket(type=transport) as server:
        server.settimeout(5)
        server.connect(RESOLVER)
        server.sendall(prefix + message)
        header = server.makefile("rb").read(len(prefix) + 12)[len(prefix) :]
    return f"code {header[3] & 15}, {header[7]} records"


def source_towards(host: str) -> object:
    with socket.socket(type=socket.SOCK_DGRAM) as probe:
        probe.connect((host, 80))
        return probe.getsockname()[0]


def describe() -> None:
    for name in [*NAMES.split(), "pinned", "absent"]:
        fact(f"address of {name}", addresses, name)
    fact("replicas", lambda: len(addresses("twin")))
    fact("subnet of a replica", lambda: addresses("demo-twin-2")[0].rpartition(".")[0])
    fact("reverse name", lambda: socket.gethostbyaddr("172.30.1.10")[0])
    fact("A over TCP", query, 1, socket.SOCK_STREAM)
    fact("AAAA", query, 28, socket.SOCK_DGRAM)
    fact("full host name", subprocess.getoutput, "hostname -f")
    fact("own addresses", addresses, socket.gethostname())
    for host in ["web", "store"]:
        fact(f"source towards {host}", source_towards, host)
    for host in ["172.30.1.10", "172.30.2.10", "172.30.1.99"]:
        fact(f"connection to {host}", connect, host)
    fact("closed port", connect, "web", 81)
    fact("interfaces", lambda: sorted(name for name in os.listdir("/sys/class/net") if name.startswith("eth")))
    fact("interface addresses", subprocess.getoutput, "ip -o -4 address | awk '{ print $4 }' | sort | xargs")
    fact("default route", subprocess.getoutput, "ip route | grep -c ^default")
    fact("IPv6 on eth0", lambda: "eth0" in Path("/proc/net/if_inet6").read_text())
    fact("ICMP socket", lambda: socket.socket(type=socket.SOCK_DGRAM, proto=socket.IPPROTO_ICMP).close())
    fact("port 80", lambda: socket.create_server(("", 80)).close())
    fact("somaxconn", lambda: Path("/proc/sys/net/core/somaxconn").read_text().strip())
    Path("/dev/shm/done").touch()
    time.sleep(600)


def watch() -> None:
    """Prints what it sees of `store` after the kill, once that has not changed for two seconds."""
    while attempt(connect, "host.docker.internal", 9099) != "connected":
        time.sleep(0.2)
    print("fact the command's host: connected")
    last, since = None, time.monotonic()
    while True:
        state = (attempt(connect, "172.30.2.10"), attempt(addresses, "store"))
        if state != last or state[0] == "connected":
            last, since = state, time.monotonic()
        elif time.monotonic() - since > 2:
            break
        time.sleep(0.2)
    print(f"fact killed peer: {state}")
    time.sleep(600)


{"describe": describe, "watch": watch}[sys.argv[1]]()
