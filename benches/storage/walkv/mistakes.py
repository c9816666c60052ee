"""The switchable mistakes. ../README.md describes them."""

from enum import Enum


class Mistake(Enum):
    NONE = "none"
    IGNORE_SHORT_WRITE = "ignore-short-write"
    KEEP_TORN_TAIL = "keep-torn-tail"
    PRUNE_BEFORE_SNAPSHOT = "prune-before-snapshot"
    REMOVE_BEFORE_RENAME = "remove-before-rename"
    RETRY_SYNC = "retry-sync"
    SYNC_BEFORE_FLUSH = "sync-before-flush"
