"""Collects the licences of the crates in the program.

    python3 scripts/notices.py      prints their notices. Run it in the repository's root
"""

import json
import platform
import subprocess
from pathlib import Path
from typing import Any

NAMES = ("LICENSE", "LICENCE", "COPYING", "COPYRIGHT", "NOTICE", "UNLICENSE")
OWN = "MIT OR Apache-2.0"


def crates() -> list[dict[str, Any]]:
    """The packages of others that the program depends on."""
    target = f"{platform.machine()}-unknown-linux-musl"
    selection = ["--locked", "--edges", "normal", "--target", target, "--package", "splitbrain"]
    tree = subprocess.check_output(["cargo", "tree", *selection, "--prefix", "none"], text=True)
    used = {tuple(line.split()[:2]) for line in tree.splitlines()}
    command = ["cargo", "metadata", "--locked", "--format-version", "1", "--filter-platform", target]
    packages = json.loads(subprocess.check_output(command))["packages"]
    return [it for it in packages if it["source"] and (it["name"], f"v{it['version']}") in used]


def expression(packages: list[dict[str, Any]]) -> str:
    """The SPDX expression of the whole program."""
    # Older manifests separate alternatives by a slash.
    licences = {" OR ".join(part.strip() for part in it["license"].split("/")) for it in packages} | {OWN}
    return " AND ".join(f"({it})" if " " in it else it for it in sorted(licences))


def notices(packages: list[dict[str, Any]]) -> str:
    """Each text once, after the crates that have it."""
    users: dict[str, list[str]] = {}
    for package in packages:
        directory = Path(package["manifest_path"]).parent
        files = sorted(it for it in directory.iterdir() if it.is_file() and it.name.upper().startswith(NAMES))
        texts = [it.read_text(errors="replace") for it in files]
        authors = ", ".join(package["authors"]) or "its authors"
        for text in texts or [f"Copyright {authors}. Licensed under {package['license']}."]:
            users.setdefault(text.strip(), []).append(f"{package['name']} {package['version']}")
    return "".join(f"{'=' * 80}\n{', '.join(names)}\n\n{text}\n\n" for text, names in users.items())


if __name__ == "__main__":
    print(notices(crates()), end="")
