import os
import subprocess
from collections.abc import Callable, Iterator

import pytest


@pytest.fixture
def splitbrain() -> Iterator[Callable[..., None]]:
    """Calls `inject` or `revert` on the current run, and heals all faults after the test."""

    def call(*arguments: str) -> None:
        subprocess.run([os.environ["SPLITBRAIN_EXECUTABLE"], *arguments], check=True)

    yield call
    call("revert", "--wait")
