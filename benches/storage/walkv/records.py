"""The format of the log and the snapshot: one record per line, as a CRC-32 and JSON."""

import json
import zlib
from typing import NamedTuple


class CorruptionError(Exception):
    """The files are in a state that no crash explains."""


class Record(NamedTuple):
    """A write, or a deletion if `value` is None."""

    sequence: int
    key: str
    value: str | None


def encode(record: Record) -> bytes:
    return frame(json.dumps(record).encode())


def frame(payload: bytes) -> bytes:
    return b"%08x %s\n" % (zlib.crc32(payload), payload)


def decode(data: bytes) -> tuple[list[Record], int]:
    """Returns the records before the first invalid line, and their length in bytes."""
    records: list[Record] = []
    length = 0
    while end := data.find(b"\n", length) + 1:
        line = data[length:end]
        payload = line.partition(b" ")[2][:-1]
        if line != frame(payload):
            break
        records.append(Record(*json.loads(payload)))
        length = end
    return records, length
