"""Histories of concurrent clients, in each format that `check` reads."""

import csv
import heapq
import io
import json
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from itertools import count
from typing import Any

from objects import Call, Object, Source

CLIENTS = 10
# One in so many of these updates times out, in the formats that can say so.
TIMEOUT_INTERVAL = 500
UPDATES = {"write", "add", "append", "enqueue", "push", "insert", "send", "txn"}

Event = dict[str, Any]


@dataclass
class Row:
    client: int
    start: int
    end: int
    call: Call
    has_timed_out: bool = False


ORDERS: dict[str, Callable[[Row], int]] = {
    "start": lambda row: row.start,
    "end": lambda row: row.end,
    "client": lambda row: row.client,
}
# In nanoseconds. An operation takes about 2 ms, and the client's next one follows within 20 us.
TICKS = {"fine": 1, "coarse": 1_000_000}


def simulate(calls: Object, total: int) -> list[Row]:
    """A linearizable history, in the order in which its operations took effect."""
    source = Source(total)

    def schedule(client: int, now: int) -> tuple[int, int, int, int]:
        start = now + source.random.randint(1, 20_000)
        end = start + source.random.randint(400_000, 3_600_000)
        return source.random.randint(start + 1, end - 1), client, start, end

    pending = sorted(schedule(client, 10**9) for client in range(CLIENTS))
    rows, stream = [], calls(source)
    for source.number in range(total):
        _, source.client, start, end = heapq.heappop(pending)
        rows.append(Row(source.client, start, end, next(stream)))
        heapq.heappush(pending, schedule(source.client, end))
    # The last operation runs alone, so that it is the only final read with any clock.
    start = max(row.end for row in rows) + 2 * TICKS["coarse"]
    rows[-1] = replace(rows[-1], start=start, end=start + TICKS["coarse"])
    return list(with_timeouts(rows))


def with_timeouts(rows: list[Row]) -> Iterator[Row]:
    """After a timeout, a client continues under a new number, as in Jepsen."""
    numbers, updates = list(range(CLIENTS)), count(1)
    for row in rows:
        has_timed_out = row.call.f in UPDATES and next(updates) % TIMEOUT_INTERVAL == 0
        yield replace(row, client=numbers[row.client], has_timed_out=has_timed_out)
        numbers[row.client] += CLIENTS * has_timed_out


def with_anomaly(rows: list[Row]) -> list[Row]:
    """Corrupts the latest possible operation, because some models check only the final reads."""
    rows = sorted(rows, key=ORDERS["start"])
    for position in range(len(rows) - 1, len(rows) // 2, -1):
        wrong = None if rows[position].has_timed_out else corrupted(rows[position], rows[:position])
        if wrong and wrong != rows[position].call:
            return [*rows[:position], replace(rows[position], call=wrong), *rows[position + 1 :]]
    raise ValueError("no operation can be corrupted; add a case to `corrupted`")


def corrupted(row: Row, earlier: list[Row]) -> Call | None:
    """The call with a result that every model of its object forbids. `None` or the same call if it has none."""
    call, result = row.call, row.call.result
    if not call.is_ok:
        return replace(call, is_ok=True) if call.f in ("acquire", "take") else None
    if call.f == "invariant":
        return replace(call, result=[1, [[["id", 7]]]])
    if call.f == "read" and isinstance(result, dict):
        return replace(call, result=dict.fromkeys(result, 1))
    if call.f in ("read", "poll") and isinstance(result, list):
        return replace(call, result=result[1:]) if len(result) > 1 else None
    if call.f == "txn" and result[-1][0] != "r":
        return replace(call, result=[[f, key, None if f == "r" else value] for f, key, value in result])
    if call.f == "txn":
        # An earlier transaction saw only one of two writes, and this one sees only the other.
        (_, one, first), (_, other, second) = result
        is_fork = first != second and any(it.call == call for it in earlier)
        return replace(call, result=[["r", one, second], ["r", other, first]]) if is_fork else None
    if not result or (call.argument == result and call.f != "echo") or call.f == "put":
        return None
    # The client gets its own first result again, which also violates the session guarantees.
    own = (it.call for it in earlier if (it.client, it.call.f, it.call.key) == (row.client, call.f, call.key))
    old = next((it.result for it in own if it.result), result)
    return replace(call, result=old)


def arranged(rows: list[Row], tick: int, order: str) -> list[Row]:
    ordered = sorted(sorted(rows, key=ORDERS["start"]), key=ORDERS[order])
    return [replace(row, start=row.start // tick, end=row.end // tick) for row in ordered]


def completion(row: Row) -> Event:
    if row.has_timed_out:
        return {"type": "info", "value": row.call.argument}
    return {"type": "ok" if row.call.is_ok else "fail", "value": row.call.result}


def events(rows: list[Row]) -> Iterator[Event]:
    for row in rows:
        shared = {"process": row.client, "f": row.call.f} | ({"key": row.call.key} if row.call.key else {})
        yield shared | {"type": "invoke", "value": row.call.argument, "time": row.start}
        yield shared | completion(row) | {"time": row.end}


def logged(rows: list[Row], tick: int) -> list[Event]:
    """The events in their true order, also within a tick, because `check` takes their positions for that order."""
    ordered = sorted(events(rows), key=lambda event: event["time"])
    return [event | {"time": event["time"] // tick} for event in ordered]


def lines(objects: Iterator[dict[str, Any]] | list[dict[str, Any]]) -> str:
    return "".join(json.dumps(it) + "\n" for it in objects)


def edn(log: list[Event]) -> str:
    def literal(name: str, value: Any) -> str:
        return f":{value}" if name in ("type", "f") else "nil" if value is None else json.dumps(value)

    fields = (" ".join(f":{name} {literal(name, value)}" for name, value in it.items()) for it in log)
    return "".join(f"{{{it}}}\n" for it in fields)


def jepsen_text(log: list[Event]) -> str:
    def value(event: Event) -> str:
        return f'["{event["key"]}" {event["value"] or "nil"}]'

    return "".join(f"{it['process']}\t:{it['type']}\t:{it['f']}\t{value(it)}\n" for it in log)


def table(records: list[dict[str, Any]]) -> str:
    output = io.StringIO()
    writer = csv.DictWriter(output, list(records[0]), lineterminator="\n")
    writer.writeheader()
    writer.writerows(records)
    return output.getvalue()


def records(rows: list[Row]) -> list[dict[str, Any]]:
    return [
        {"client": it.client, "op": it.call.f, "key": it.call.key, "value": it.call.result}
        | {"start": it.start, "end": it.end}
        for it in rows
    ]


def porcupine(rows: list[Row]) -> str:
    def record(row: Row) -> dict[str, Any]:
        is_read, value = row.call.f == "read", {"Value": str(row.call.result or "")}
        request = {"Op": "get" if is_read else "put", "Key": row.call.key} | ({} if is_read else value)
        times = {"Call": row.start, "Return": row.end}
        return {"ClientId": row.client, "Input": request, "Output": value if is_read else {}} | times

    return lines(map(record, rows))


# These keep the order of the rows. Only the first can express every object.
ROW_FORMATS: dict[str, Callable[[list[Row]], str]] = {
    "events": lambda rows: lines(events(rows)),
    "csv-rows": lambda rows: table(records(rows)),
    "json-rows": lambda rows: lines(records(rows)),
    "porcupine": porcupine,
}
EVENT_FORMATS: dict[str, Callable[[list[Event]], str]] = {
    "jsonl": lines,
    "json": json.dumps,
    "edn": edn,
    "text": jepsen_text,
    "csv": table,
}
