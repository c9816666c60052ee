"""Run it with `splitbrain up --target compose.yaml -- pytest`."""

import json
from collections.abc import Callable
from urllib.error import HTTPError
from urllib.request import urlopen

import pytest

SHOP = "http://localhost:8080"


def test_a_retried_order_is_charged_once(splitbrain: Callable[..., None]) -> None:
    splitbrain("inject", "pause: ledger")
    with pytest.raises(HTTPError):
        urlopen(f"{SHOP}/4711", b"")
    splitbrain("revert", "--wait")
    assert json.load(urlopen(SHOP)) in ([], [4711])
