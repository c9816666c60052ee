"""The values in memory, and the order in which they reach the log and the snapshot."""

import snapshot
import wal
from files import sync_directory
from mistakes import Mistake
from records import Record


class Database:
    """It is not thread-safe, and must not be used after an OSError."""

    def __init__(self, snapshot_records: int, segment_bytes: int, mistake: Mistake) -> None:
        self.snapshot_records = snapshot_records
        self.mistake = mistake
        # The previous process may have exited between a change of the directory and its sync.
        sync_directory()
        self.snapshot_sequence, self.values = snapshot.load()
        self.sequence = self.snapshot_sequence
        for record in wal.read_after(self.sequence):
            self.apply(record)
        self.log = wal.Log(self.sequence + 1, segment_bytes, mistake)

    def get(self, key: str) -> str | None:
        return self.values.get(key)

    def put(self, key: str, value: str | None) -> None:
        """Returns when the write is durable. None deletes the key."""
        record = Record(self.sequence + 1, key, value)
        self.log.append(record)
        self.apply(record)
        if self.sequence - self.snapshot_sequence >= self.snapshot_records:
            self.compact()

    def apply(self, record: Record) -> None:
        self.sequence = record.sequence
        if record.value is None:
            self.values.pop(record.key, None)
        else:
            self.values[record.key] = record.value

    def compact(self) -> None:
        # A new segment lets the snapshot replace all earlier ones.
        self.log.roll(self.sequence + 1)
        if self.mistake is Mistake.PRUNE_BEFORE_SNAPSHOT:
            self.log.prune()
        snapshot.save(self.sequence, self.values, self.mistake)
        self.snapshot_sequence = self.sequence
        self.log.prune()
