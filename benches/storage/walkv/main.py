"""walkv is a key-value store with a write-ahead log and snapshots in the working directory."""

import argparse
import sys

from api import Server
from database import Database
from mistakes import Mistake
from records import CorruptionError


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--port", type=int, default=7000)
    add("--snapshot-records", type=int, default=10000, help="writes between two snapshots")
    add("--segment-bytes", type=int, default=1048576, help="length at which a segment is full")
    add("--mistake", type=Mistake, default=Mistake.NONE)
    options = parser.parse_args()
    try:
        database = Database(options.snapshot_records, options.segment_bytes, options.mistake)
    except (CorruptionError, OSError) as error:
        sys.exit(f"cannot recover: {error}")
    Server(options.port, database).serve_forever()


if __name__ == "__main__":
    main()
