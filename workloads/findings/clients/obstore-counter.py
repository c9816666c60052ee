"""A counter in an S3 object, with optimistic concurrency control. See ../obstore-retries.yaml."""

import os
from types import SimpleNamespace

from obstore.exceptions import AlreadyExistsError, PreconditionError
from obstore.store import S3Store

MOST_CONFLICTS = 20


def connect(server: SimpleNamespace) -> S3Store:
    # With static credentials, obstore does not query the instance metadata service.
    return S3Store(
        "counters",
        endpoint=server.url,
        region="us-east-1",
        access_key_id="splitbrain",
        secret_access_key="splitbrain-secret",
        client_options={"allow_http": True},
        retry_config={"max_retries": 0} if os.environ["RETRIES"] == "none" else None,
    )


def fetch(store: S3Store, key: str) -> tuple[int, object]:
    """The count, and the mode of a write that succeeds only if the object is unchanged."""
    try:
        result = store.get(key)
    except FileNotFoundError:
        return 0, "create"
    mode = {"e_tag": result.meta["e_tag"]}
    return int(bytes(result.bytes())), mode


def add(store: S3Store, key: str, amount: int) -> None:
    for _ in range(MOST_CONFLICTS):
        count, mode = fetch(store, key)
        try:
            store.put(key, str(count + amount).encode(), mode=mode)
        except (AlreadyExistsError, PreconditionError):
            continue
        return
    raise RuntimeError("too many conflicts")


def read(store: S3Store, key: str) -> int:
    return fetch(store, key)[0]
