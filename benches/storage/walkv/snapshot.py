"""The snapshot: a record for each key, and a last record without a value that marks the end."""

import os
from pathlib import Path

from files import sync_directory
from mistakes import Mistake
from records import CorruptionError, Record, decode, encode

PATH = Path("state.snap")
TEMPORARY = Path("state.snap.tmp")


def load() -> tuple[int, dict[str, str]]:
    """Returns the sequence number of the last write that it includes, and the values."""
    if not PATH.exists():
        return 0, {}
    records, length = decode(PATH.read_bytes())
    if not records or records[-1].value is not None:
        raise CorruptionError(f"{PATH} is invalid from offset {length}")
    return records[-1].sequence, {key: value for _, key, value in records if value is not None}


def save(sequence: int, values: dict[str, str], mistake: Mistake) -> None:
    with TEMPORARY.open("wb") as file:
        file.writelines(encode(Record(sequence, key, value)) for key, value in values.items())
        file.write(encode(Record(sequence, "", None)))
        if mistake is not Mistake.SYNC_BEFORE_FLUSH:
            file.flush()
        os.fsync(file.fileno())
    if mistake is Mistake.REMOVE_BEFORE_RENAME:
        PATH.unlink(missing_ok=True)
    TEMPORARY.rename(PATH)
    sync_directory()
