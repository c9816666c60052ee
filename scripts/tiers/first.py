"""Runs the first tier with `cargo test`, which needs no further tool, and prints its summary.

    first.py all|unit|CRATE BINARY FILTER [FEATURE-FLAG...]

`unit` omits the end-to-end tests of .config/first-tier.txt, and the name of a crate selects its unit tests. FILTER
has parts of the tests' names, and may be empty. Run it in the repository's root.
"""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from summary import NOTICE, Summary

CARGO = ["cargo", "test", "--profile=quick", "--locked", "--color=never", "--no-fail-fast"]
SELECTION = Path(".config/first-tier.txt")
WITHOUT_CHECKERS = ["--workspace", "--exclude=splitbrain-checkers"]
UNITS = [*WITHOUT_CHECKERS, "--lib", "--bins", "--test=compat", "--test=docs"]
CHECKER_UNITS = ["--package=splitbrain-checkers", "--lib", "--config=.config/checker-units.toml"]
PROGRAM = re.compile(r"^ +(?:Running .*/(\w+)-\w+\)|Doc-tests (\w+))$")
START = re.compile(r"^test (.+?)(?: - should panic)? \.\.\. ")
# With one thread, the output of a test separates its name from its result.
RESULT = re.compile(r"(?:^| \.\.\. )(ok|FAILED|ignored)(?:, (.*))?$")
THIRD_TIER = "long: make test-all"


def run(command: list[str], summary: Summary) -> None:
    """Runs `cargo test`, forwards its output and adds its results."""
    program = test = ""
    failures = len(summary.failed)
    with subprocess.Popen(
        command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace"
    ) as cargo:
        for line in cargo.stdout or ():
            print(line, end="", flush=True)
            if match := PROGRAM.match(line):
                program = match[1] or match[2]
            elif match := NOTICE.match(line):
                summary.add_notice(match[1], f"{program} {match[2]}", match[3])
            elif match := START.match(line):
                test = f"{program} {match[1]}"
            if test and (match := RESULT.search(line)):
                if match[1] == "ok":
                    summary.successful.add(test)
                elif match[1] == "FAILED":
                    summary.failed.add(test)
                elif match[2] != THIRD_TIER:
                    summary.skipped[test] = match[2] or "ignored"
                test = ""
    if cargo.returncode != 0 and len(summary.failed) == failures:
        summary.failed.add(f"`{' '.join(command)}` exited with {cargo.returncode}")


def selection(whole: list[str]) -> dict[str, str]:
    """The selected end-to-end tests, each with its prerequisite."""

    def listed(*flags: str) -> set[str]:
        text = subprocess.check_output([*whole, "--list", *flags], text=True)
        return set(re.findall(r"^(.*): test$", text, re.MULTILINE))

    known = listed() - listed("--ignored")
    selected: dict[str, str] = {}
    for number, line in enumerate(SELECTION.read_text().splitlines(), 1):
        if line and not line.startswith("#"):
            prerequisite, part = line.split()
            names = [name for name in known if part in name]
            if not names:
                sys.exit(f"{SELECTION}:{number}: no test matches `{part}`. Update the line.")
            selected.update(dict.fromkeys(names, prerequisite))
    return selected


def run_end_to_end(cargo: list[str], binary: str, parts: list[str], summary: Summary) -> None:
    host = subprocess.run(["scripts/check-host", "sandbox", binary], capture_output=True, text=True, check=False)
    sandbox = "this host does not allow the sandbox" if host.returncode else None
    missing = {
        "nothing": None,
        "sandbox": sandbox,
        "fuse": sandbox or (None if os.access("/dev/fuse", os.W_OK) else "/dev/fuse is not writable"),
        "etcd": sandbox or (None if shutil.which("etcd") else "etcd is not installed"),
    }
    whole = [*cargo, "--test=whole", "--"]
    selected = {name: needs for name, needs in selection(whole).items() if any(it in name for it in parts or [""])}
    for name, prerequisite in selected.items():
        if reason := missing[prerequisite]:
            summary.skipped[f"whole {name}"] = reason
    clusters = int(os.environ.get("RUST_TEST_THREADS", "2"))
    # A script that one thread writes cannot be executed while another thread forks. etcd needs two CPUs.
    for group, threads in (["nothing"], 1), (["sandbox", "fuse"], clusters), (["etcd"], 1):
        if names := [name for name, needs in selected.items() if needs in group and not missing[needs]]:
            run([*whole, f"--test-threads={threads}", "--exact", *names], summary)
    if sandbox:
        print(f"{host.stderr}NOT TESTED: partitions, faults and whole runs, because {sandbox}.")


def run_scope(scope: str, binary: str, parts: list[str], features: list[str], summary: Summary) -> None:
    cargo = [*CARGO, *features]
    if scope not in ("all", "unit"):
        flags = CHECKER_UNITS if scope == "splitbrain-checkers" else [f"--package={scope}", "--lib"]
        run([*cargo, *flags, "--", *parts], summary)
        return
    # The other programs compile beside the root crate's unit tests, which occupy one CPU for minutes.
    if status := subprocess.call([*cargo, "--no-run", *UNITS, *(["--test=whole"] if scope == "all" else [])]):
        sys.exit(status)
    for command in (
        [*cargo, *UNITS],
        [*CARGO, *CHECKER_UNITS],
        [*cargo, "--workspace", "--test=oracles"],
        [*cargo, "--workspace", "--doc"],
    ):
        run([*command, "--", *parts], summary)
    if scope == "all":
        run_end_to_end([*cargo, *WITHOUT_CHECKERS], binary, parts, summary)


def main() -> int:
    scope, binary, only, *features = sys.argv[1:]
    summary = Summary()
    try:
        run_scope(scope, binary, only.split(), features, summary)
    except KeyboardInterrupt:
        print(f"\nInterrupted. So far:\n{summary}")
        return 130
    if not (summary.successful or summary.failed or summary.skipped):
        print(f"No test of the first tier matches `{only}`.")
        return 1
    print(summary)
    return 1 if summary.failed else 0


if __name__ == "__main__":
    sys.exit(main())
