"""Prints how the time and the memory of splitbrain grow when its input grows tenfold. See docs/benchmarks.md.

    python3 benches/growth/growth.py PROGRAM [--size N] [--only PATTERN]
"""

import argparse
import json
import re
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import cache, partial
from itertools import product
from pathlib import Path

from histories import (
    EVENT_FORMATS,
    ORDERS,
    ROW_FORMATS,
    TICKS,
    Row,
    arranged,
    logged,
    simulate,
    with_anomaly,
)
from objects import FLAGS, OBJECTS, Object

FACTOR = 10
# A ratio of shorter times would be noise.
SHORTEST = 0.01
WORST = 10


@dataclass
class Usage:
    seconds: float
    megabytes: float
    exit_code: int


@dataclass
class Case:
    name: str
    # Writes the input of this size into the current directory, and returns the arguments.
    prepare: Callable[[int], list[str]]


class Bench:
    def __init__(self, program: Path, directory: Path) -> None:
        self.program = str(program)
        self.directory = directory

    def measure(self, arguments: list[str]) -> Usage:
        """GNU time is the parent, because a child of this process would count its memory."""
        record = self.directory / "usage"
        command = ["time", "--quiet", "--format", "%U %S %M", "--output", str(record), self.program, *arguments]
        exit_code = subprocess.run(command, cwd=self.directory, capture_output=True, check=False).returncode
        user, system, kilobytes = map(float, record.read_text().split())
        return Usage(max(user + system, SHORTEST), kilobytes / 1024, exit_code)

    def write(self, name: str, text: str) -> str:
        (self.directory / name).write_text(text)
        return name

    def check(self, model: str, form: str, is_valid: bool, clock: str, order: str, size: int) -> list[str]:
        rows = history(OBJECTS[model], is_valid, size)
        if form in EVENT_FORMATS:
            text = EVENT_FORMATS[form](logged(rows, TICKS[clock]))
        else:
            text = ROW_FORMATS[form](arranged(rows, TICKS[clock], order))
        file = self.write("history", text)
        by_time = ["--order", "time"] if form == "events" else []
        return ["check", file, "--model", model, "--time-limit", "20s", *by_time, *FLAGS.get(model, [])]

    def plan_sql(self, size: int) -> list[str]:
        rows = "".join(f"INSERT INTO accounts VALUES ({it}, 10);\n" for it in range(size // 5))
        workload = {
            "type": "sql",
            "target": "postgres",
            "setup": f"CREATE TABLE accounts (id int PRIMARY KEY, balance int);\n{rows}",
            "transactions": {"pay": {"statements": ["UPDATE accounts SET balance = balance + 1 WHERE id = 1"]}},
            "invariants": {"funded": "SELECT id FROM accounts WHERE balance < 0"},
            "phases": [{"healthy": "5s"}],
        }
        return ["plan", self.write("workload.yaml", json.dumps(workload))]

    def plan_phases(self, size: int) -> list[str]:
        phases = [{"healthy": "1s"}, {"pause": "one", "for": "1s"}] * (size // 50) + [{"healthy": "1s"}]
        workload = {"type": "register", "target": "reference", "phases": phases}
        return ["plan", self.write("workload.yaml", json.dumps(workload))]

    def after_run(self, command: str, size: int) -> list[str]:
        """The run fails, and has about as many operations."""
        workload = {
            "type": "register",
            "target": "reference",
            "set": {"mode": "gossip-lww"},
            "phases": [{"healthy": "1s"}, {"partition": {"isolate": "n1"}, "for": "2s"}, {"healthy": "2s"}],
            "check": ["linearizable"],
        }
        self.measure(["run", self.write("workload.yaml", json.dumps(workload)), "--rate", str(size // 5)])
        return [command, "latest"]

    def cases(self) -> Iterator[Case]:
        by_model = product(OBJECTS, ["events"], ORDERS)
        by_rows = product(["register"], list(ROW_FORMATS)[1:], ORDERS)
        by_events = product(["register"], EVENT_FORMATS, ["start"])
        for (model, form, order), is_valid, clock in product([*by_model, *by_rows, *by_events], [True, False], TICKS):
            name = f"check {model} {form} {'valid' if is_valid else 'anomaly'} {clock} by-{order}"
            yield Case(name, partial(self.check, model, form, is_valid, clock, order))
        yield Case("plan statements", self.plan_sql)
        yield Case("plan phases", self.plan_phases)
        yield from (Case(it, partial(self.after_run, it)) for it in ("report", "explain"))

    def models(self) -> set[str]:
        listed = json.loads(subprocess.check_output([self.program, "list", "checkers", "--json"]))
        return {it["name"] for it in listed if "--model" in it["kind"]}


@cache
def history(calls: Object, is_valid: bool, size: int) -> list[Row]:
    return simulate(calls, size) if is_valid else with_anomaly(history(calls, True, size))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path)
    parser.add_argument("--size", type=int, default=3000, help="operations of the smaller input")
    parser.add_argument("--only", default="", help="a regular expression for the names of the cases")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        bench = Bench(options.program.resolve(), Path(directory))
        if missing := bench.models() - OBJECTS.keys():
            raise SystemExit(f"objects.py lacks the models {sorted(missing)}")
        print(f"{'case':58} exit codes   seconds  ratio  MB  ratio")
        lines = []
        for case in (it for it in bench.cases() if re.search(options.only, it.name)):
            small, large = (bench.measure(case.prepare(options.size * it)) for it in (1, FACTOR))
            ratio = large.seconds / small.seconds
            line = (
                f"{case.name:58} {small.exit_code:3} {large.exit_code:3} {large.seconds:12.2f} {ratio:6.1f} "
                f"{large.megabytes:4.0f} {large.megabytes / small.megabytes:5.1f}"
            )
            print(line, flush=True)
            lines.append((ratio, line))
    print("\nThe worst ratios of time:", *(line for _, line in sorted(lines, reverse=True)[:WORST]), sep="\n")


if __name__ == "__main__":
    main()
