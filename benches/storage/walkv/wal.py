"""The write-ahead log. Each segment is named after the sequence number of its first record."""

import os
import time
from pathlib import Path

from files import sync_directory, write_all
from mistakes import Mistake
from records import CorruptionError, Record, decode, encode

RETRY_SECONDS = 0.1


def segments() -> list[Path]:
    return sorted(Path().glob("*.wal"))


def read_after(sequence: int) -> list[Record]:
    """Returns the records that follow this sequence number."""
    found: list[Record] = []
    paths = segments()
    for path in paths:
        if int(path.stem) > sequence + len(found) + 1:
            raise CorruptionError(f"the records before {path} are missing")
        data = path.read_bytes()
        records, length = decode(data)
        # Each record is synced before the next is written, so only the last line can be torn.
        if length < len(data) and (path != paths[-1] or b"\n" in data[length:-1]):
            raise CorruptionError(f"{path} has an invalid record at offset {length}")
        found += [record for record in records if record.sequence > sequence]
    return found


class Log:
    """Appends to the last segment."""

    def __init__(self, next_sequence: int, segment_bytes: int, mistake: Mistake) -> None:
        self.segment_bytes = segment_bytes
        self.mistake = mistake
        if paths := segments():
            self.resume(paths[-1])
        else:
            self.create(next_sequence)

    def create(self, first_sequence: int) -> None:
        self.path = Path(f"{first_sequence:012}.wal")
        self.descriptor = os.open(self.path, os.O_WRONLY | os.O_CREAT, 0o644)
        self.length = 0
        sync_directory()

    def resume(self, path: Path) -> None:
        data = path.read_bytes()
        _, length = decode(data)
        self.path = path
        self.descriptor = os.open(path, os.O_WRONLY)
        # A failed fsync leaves pages that are readable but not durable until they are rewritten.
        write_all(self.descriptor, data[:length])
        if self.mistake is not Mistake.KEEP_TORN_TAIL:
            os.ftruncate(self.descriptor, length)
        os.fsync(self.descriptor)
        self.length = os.lseek(self.descriptor, 0, os.SEEK_END)

    def append(self, record: Record) -> None:
        """Returns when the record is durable."""
        if self.length >= self.segment_bytes:
            self.roll(record.sequence)
        data = encode(record)
        if self.mistake is Mistake.IGNORE_SHORT_WRITE:
            os.write(self.descriptor, data)
        else:
            write_all(self.descriptor, data)
        self.length += len(data)
        self.sync()

    def sync(self) -> None:
        while True:
            try:
                os.fdatasync(self.descriptor)
                return
            except OSError:
                if self.mistake is not Mistake.RETRY_SYNC:
                    raise
                time.sleep(RETRY_SECONDS)

    def roll(self, first_sequence: int) -> None:
        os.close(self.descriptor)
        self.create(first_sequence)

    def prune(self) -> None:
        """Removes all segments but the last."""
        for path in segments():
            if path != self.path:
                path.unlink()
