"""Histories of concurrent clients, in each format that `check` reads."""

import csv
import heapq
import io
import json
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from typing import Any

from objects import Call, Object, Source

CLIENTS = 10


@dataclass
class Row:
    client: int
    start: int
    end: int
    call: Call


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
    return rows


def with_anomaly(rows: list[Row]) -> list[Row]:
    """Late in the history, a refusal succeeds, a balance is wrong, or an operation has the result of an early one."""
    early = {(row.call.f, row.call.key): row.call for row in reversed(rows) if row.call.result}
    for position in range(len(rows) - 1, len(rows) // 2, -1):
        call = rows[position].call
        old = early.get((call.f, call.key))
        if call.f in ("acquire", "take") and not call.is_ok:
            wrong = replace(call, is_ok=True)
        elif call.f == "read" and isinstance(call.result, dict):
            wrong = replace(call, result=dict.fromkeys(call.result, 1))
        elif call.f == "invariant":
            wrong = replace(call, result=[1, [[["id", 7]]]])
        elif call.f == "txn":
            wrong = replace(call, result=[[f, key, None if f == "r" else value] for f, key, value in call.result])
        elif old and old.result != call.result and (call.argument != call.result or call.f == "echo"):
            wrong = replace(call, result=old.result)
        else:
            continue
        return [*rows[:position], replace(rows[position], call=wrong), *rows[position + 1 :]]
    return rows


def arranged(rows: list[Row], tick: int, order: str) -> list[Row]:
    ordered = sorted(sorted(rows, key=ORDERS["start"]), key=ORDERS[order])
    return [replace(row, start=row.start // tick, end=row.end // tick) for row in ordered]


def status(call: Call) -> str:
    return "ok" if call.is_ok else "fail"


def events(rows: list[Row]) -> Iterator[dict[str, Any]]:
    for row in rows:
        shared = {"process": row.client, "f": row.call.f} | ({"key": row.call.key} if row.call.key else {})
        yield shared | {"type": "invoke", "value": row.call.argument, "time": row.start}
        yield shared | {"type": status(row.call), "value": row.call.result, "time": row.end}


def timed_events(rows: list[Row]) -> list[dict[str, Any]]:
    return sorted(events(rows), key=lambda event: event["time"])


def lines(objects: Iterator[dict[str, Any]] | list[dict[str, Any]]) -> str:
    return "".join(json.dumps(it) + "\n" for it in objects)


def edn(rows: list[Row]) -> str:
    def literal(name: str, value: Any) -> str:
        return f":{value}" if name in ("type", "f") else "nil" if value is None else json.dumps(value)

    fields = (" ".join(f":{name} {literal(name, value)}" for name, value in it.items()) for it in timed_events(rows))
    return "".join(f"{{{it}}}\n" for it in fields)


def jepsen_text(rows: list[Row]) -> str:
    def value(event: dict[str, Any]) -> str:
        return f'["{event["key"]}" {event["value"] or "nil"}]'

    return "".join(f"{it['process']}\t:{it['type']}\t:{it['f']}\t{value(it)}\n" for it in timed_events(rows))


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
# These are in time order.
EVENT_FORMATS: dict[str, Callable[[list[Row]], str]] = {
    "jsonl": lambda rows: lines(timed_events(rows)),
    "json": lambda rows: json.dumps(timed_events(rows)),
    "edn": edn,
    "text": jepsen_text,
    "csv": lambda rows: table(timed_events(rows)),
}
