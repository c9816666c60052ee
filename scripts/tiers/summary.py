"""The closing summary of a test tier. `summary.py JUNIT` prints that of a nextest report."""

import re
import sys
from dataclasses import dataclass, field
from xml.etree import ElementTree

# Printed by tests/shared/tier.rs. The groups are the kind, the test and the reason.
NOTICE = re.compile(r"^(SKIP|RETRY) \[(.*?)\] (.*)$", re.MULTILINE)


@dataclass
class Summary:
    """Results by test name. The harness reports a test that skipped itself as successful."""

    successful: set[str] = field(default_factory=set)
    failed: set[str] = field(default_factory=set)
    skipped: dict[str, str] = field(default_factory=dict)
    retries: list[str] = field(default_factory=list)

    def add_notice(self, kind: str, test: str, reason: str) -> None:
        if kind == "SKIP":
            self.skipped[test] = reason
        else:
            self.retries.append(f"{test}: {reason[:200]}")

    def add(self, other: "Summary") -> None:
        self.successful |= other.successful
        self.failed |= other.failed
        self.skipped |= other.skipped
        self.retries += other.retries

    def __str__(self) -> str:
        skipped = self.skipped.keys() - self.failed
        passed = self.successful - skipped - self.failed
        lines = [f"RETRY {retry}" for retry in self.retries]
        lines += [f"SKIP {test}: {self.skipped[test]}" for test in sorted(skipped)]
        lines += [f"FAIL {test}" for test in sorted(self.failed)]
        lines.append(f"{len(passed)} passed, {len(self.failed)} failed, {len(skipped)} skipped")
        return "\n".join(lines)


def read_junit(path: str) -> Summary:
    summary = Summary()
    for case in ElementTree.parse(path).iter("testcase"):
        test = f"{case.get('classname')} {case.get('name')}"
        has_failed = any(child.tag in ("failure", "error") for child in case)
        (summary.failed if has_failed else summary.successful).add(test)
        for kind, _, reason in NOTICE.findall(case.findtext("system-err", "")):
            summary.add_notice(kind, test, reason)
    return summary


if __name__ == "__main__":
    print(f"Results and durations: {sys.argv[1]}")
    print(read_junit(sys.argv[1]))
