"""Correct sequential objects, with the models that their histories satisfy."""

import heapq
from collections import defaultdict, deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from itertools import count
from random import Random
from typing import Any

KEYS = 5
# Sets, lists and texts move on to a new key after so many operations, so that their reads stay small.
GENERATION = 200


@dataclass
class Call:
    f: str
    key: str | None = None
    argument: Any = None
    result: Any = None
    is_ok: bool = True


class Source:
    """What an object needs to make its next call."""

    def __init__(self, total: int) -> None:
        self.random = Random(1)
        self.values = count(1)
        self.total = total
        self.number = 0
        self.client = 0

    def chance(self, share: float) -> bool:
        return self.random.random() < share

    def key(self) -> str:
        return f"k{self.random.randrange(KEYS)}"

    def generation(self) -> str:
        return f"g{self.number // GENERATION}"

    def is_settling(self) -> bool:
        """Whether the current generation gets only reads from now on."""
        return self.number % GENERATION >= GENERATION * 3 // 4


Object = Callable[[Source], Iterator[Call]]


def update(f: str, key: str | None, value: Any) -> Call:
    return Call(f, key, value, value)


def register(source: Source, cas_share: float = 0) -> Iterator[Call]:
    state: dict[str, int] = {}
    while True:
        key = source.key()
        if source.chance(0.5) or source.number > source.total - 200:
            yield Call("read", key, result=state.get(key))
            continue
        old, state[key] = state.get(key), next(source.values)
        is_cas = old is not None and source.chance(cas_share)
        yield update("cas", key, [old, state[key]]) if is_cas else update("write", key, state[key])


def container(put: str, take: str, order: Callable[[int], int]) -> Object:
    """The element with the least `order` leaves first. The last calls find it empty, which exposes a loss."""

    def calls(source: Source) -> Iterator[Call]:
        heap: list[tuple[int, int]] = []
        while True:
            has_room = len(heap) < min(50, source.total - source.number - 50)
            if has_room and (not heap or source.chance(0.5)):
                value = next(source.values)
                heapq.heappush(heap, (order(value), value))
                yield update(put, None, value)
            else:
                yield Call(take, result=heapq.heappop(heap)[1] if heap else None)

    return calls


def collection(add: str) -> Object:
    def calls(source: Source) -> Iterator[Call]:
        state: dict[str, list[int]] = defaultdict(list)
        while True:
            key = source.generation()
            if source.is_settling() or source.chance(0.1):
                yield Call("read", key, result=list(state[key]))
            else:
                state[key].append(next(source.values))
                yield update(add, key, state[key][-1])

    return calls


def counter(source: Source, returns_sum: bool = False) -> Iterator[Call]:
    state: dict[str, int] = defaultdict(int)
    while True:
        key = source.key()
        if source.chance(0.5) or source.number > source.total - 200:
            yield Call("read", key, result=state[key])
            continue
        state[key] += 1
        yield Call("inc", key, result=state[key]) if returns_sum else update("add", key, 1)


def lock(source: Source) -> Iterator[Call]:
    holder = None
    while True:
        if holder == source.client:
            # After a failed release, other events can lie between the acquire and the release.
            is_released = source.chance(0.5)
            holder = None if is_released else holder
            yield Call("release", is_ok=is_released)
        elif holder is None:
            holder = source.client
            yield Call("acquire")
        else:
            yield Call("acquire", is_ok=False)


def ids(source: Source) -> Iterator[Call]:
    return (Call("generate", result=value) for value in source.values)


def echo(source: Source) -> Iterator[Call]:
    return (update("echo", None, value) for value in source.values)


def stock(source: Source) -> Iterator[Call]:
    return (Call("take", None, value // 4, value // 4, value % 4 == 0) for value in source.values)


def bank(source: Source) -> Iterator[Call]:
    balances = dict.fromkeys("abcde", 20)
    while True:
        debit, credit = source.random.sample(sorted(balances), 2)
        if source.chance(0.5) or balances[debit] == 0:
            yield Call("read", result=dict(balances))
            continue
        balances[debit] -= 1
        balances[credit] += 1
        yield update("transfer", None, {"from": debit, "to": credit, "amount": 1})


def invariants(source: Source) -> Iterator[Call]:
    while True:
        if source.number > source.total - 200:
            yield Call("invariant", "funded", "final", [0, []])
        elif source.chance(0.2):
            yield Call("invariant", "funded", result=[0, []])
        else:
            yield Call("transaction", "pay", [["id", source.number]], [1, []])


def transactions(write: str) -> Object:
    """Each reads two keys and then writes one of them."""

    def calls(source: Source) -> Iterator[Call]:
        state: dict[int, Any] = {}
        while True:
            first = KEYS * (source.number // GENERATION)
            keys = source.random.sample(range(first, first + KEYS), 2)
            value = next(source.values)
            reads = [["r", key, state.get(key)] for key in keys]
            state[keys[0]] = [*state.get(keys[0], []), value] if write == "append" else value
            last = [write, keys[0], value]
            yield Call("txn", None, [*(["r", key, None] for key in keys), last], [*reads, last])

    return calls


def forks(source: Source) -> Iterator[Call]:
    state: dict[int, int] = {}
    while True:
        group = [source.number // 20 * 2 + offset for offset in (0, 1)]
        unwritten = [key for key in group if key not in state]
        if unwritten and source.chance(0.2):
            state[unwritten[0]] = 1
            yield update("txn", None, [["w", unwritten[0], 1]])
        else:
            yield Call("txn", None, [["r", key, None] for key in group], [["r", key, state.get(key)] for key in group])


def log(source: Source) -> Iterator[Call]:
    messages: list[list[int]] = []
    positions: dict[int, int] = defaultdict(int)
    while True:
        if source.chance(0.5) and source.number < source.total - 200:
            messages.append([len(messages), next(source.values)])
            yield Call("send", "k", messages[-1][1], messages[-1])
        else:
            start, positions[source.client] = positions[source.client], len(messages)
            yield Call("poll", "k", start, messages[start:])


def watch(source: Source) -> Iterator[Call]:
    pending: dict[int, deque[Any]] = {}
    revision = 1
    while True:
        if source.client < 3 and source.client not in pending:
            pending[source.client] = deque()
            yield Call("watch", "p", result=revision)
        elif source.client < 3:
            events = list(pending[source.client])
            pending[source.client].clear()
            yield Call("receive", "p", result=[["events", events]] if events else [])
        elif source.number < source.total - 200:
            revision += 1
            for queue in pending.values():
                queue.append([revision, "a", revision])
            yield Call("put", "p", [["a", revision]], [revision, []])
        else:
            yield Call("put", "p", [["a", -source.number]], is_ok=False)


def text(source: Source) -> Iterator[Call]:
    state: dict[str, list[int]] = defaultdict(list)
    while True:
        key = source.generation()
        if source.is_settling():
            yield Call("read", key, result=list(state[key]))
            continue
        position, character = source.random.randint(0, len(state[key])), next(source.values)
        state[key].insert(position, character)
        yield Call("insert", key, [position, character], list(state[key]))


def strings(source: Source) -> Iterator[Call]:
    state: dict[str, str] = defaultdict(str)
    while True:
        key, piece = source.key(), f"<{next(source.values)}>"
        if source.chance(0.5):
            yield Call("get", key, result=state[key])
        elif source.chance(0.1):
            state[key] = piece
            yield update("put", key, piece)
        else:
            state[key] += piece
            yield update("append", key, piece)


def versions(source: Source) -> Iterator[Call]:
    state: dict[str, dict[str, Any]] = defaultdict(dict)
    while True:
        key = source.key()
        if source.chance(0.5):
            yield Call("kv-get", key, {}, state[key])
            continue
        state[key] = {"value": f"v{next(source.values)}", "version": state[key].get("version", 0) + 1}
        yield Call("kv-put", key, {"value": state[key]["value"]}, {"version": state[key]["version"]})


WEAKER = (
    "ladder sequential causal-convergence causal causal-memory pram writes-follow-reads monotonic-writes "
    "monotonic-reads read-your-writes eventual staleness cache"
)
FAMILIES: dict[str, Object] = {
    f"register {WEAKER}": register,
    "cas-register": lambda source: register(source, cas_share=0.3),
    "fifo-queue total-queue at-least-once at-most-once": container("enqueue", "dequeue", lambda it: it),
    "priority-queue": container("enqueue", "dequeue", lambda it: it),
    "stack": container("push", "pop", lambda it: -it),
    "set eventual-set set-full linearizable-set": collection("add"),
    "comments": collection("write"),
    "counter eventual-counter linearizable-counter": counter,
    "monotonic monotonic-process": lambda source: counter(source, returns_sum=True),
    "lock mutex reentrant-mutex semaphore": lock,
    "unique-ids": ids,
    "echo": echo,
    "stock": stock,
    "bank": bank,
    "invariants": invariants,
    "long-fork": forks,
    "log": log,
    "watch": watch,
    "text": text,
    "append-string": strings,
    "versioned-kv": versions,
    "list-append": transactions("append"),
    "rw-register multi-register": transactions("w"),
}
OBJECTS = {model: calls for models, calls in FAMILIES.items() for model in models.split()}
# What `check` needs beside the model.
FLAGS = {
    "stock": ["--initial", "1"],
    "semaphore": ["--initial", "1"],
    # Only a level with real time depends on the order of the events in a tick.
    "list-append": ["--isolation", "strict-serializable"],
}
