"""The client under test. To test your library, call it here as your application does, with its pool and retries.

Returning means success, and returning False a refusal. After an exception or a timeout the outcome is unknown.
The functions may also be `async`.
"""

from __future__ import annotations

from types import SimpleNamespace
from urllib.error import HTTPError
from urllib.request import Request, urlopen


class Store:
    """Stands in for your client library."""

    def __init__(self, url: str) -> None:
        self.url = url

    def send(self, method: str, path: str, body: int | None = None) -> bytes | None:
        """Returns None if the key is missing or a precondition fails."""
        data = None if body is None else str(body).encode()
        try:
            with urlopen(Request(f"{self.url}/kv/{path}", data, method=method), timeout=2) as response:
                return bytes(response.read())
        except HTTPError as error:
            if error.code in (404, 412):
                return None
            raise


def connect(server: SimpleNamespace) -> Store:
    """Runs once per process. `server` also has `host`, `port`, `hosts`, `user` and `password`."""
    return Store(server.url)


def read(store: Store, key: str) -> bytes | None:
    return store.send("GET", key)


def write(store: Store, key: str, value: int) -> None:
    store.send("PUT", key, value)


def cas(store: Store, key: str, expected: int, new: int) -> bool:
    return store.send("PUT", f"{key}?expected={expected}", new) is not None
