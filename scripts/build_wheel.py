"""Builds a wheel whose only content is the static program, which an installer puts beside `python`.

    python3 scripts/build_wheel.py PROGRAM VERSION PACKAGES      `make package` runs it in the repository's root

The format is https://packaging.python.org/en/latest/specifications/binary-distribution-format/.
"""

import base64
import hashlib
import platform
import stat
import sys
import zipfile
from pathlib import Path

import notices

LICENCES = ["LICENSE", "LICENSE-APACHE", "LICENSE-MIT", "src/report/page/vendor/uPlot.LICENSE"]
NOTICES = "THIRD-PARTY-NOTICES"
# A static program runs with either C library.
PLATFORMS = [f"{name}_{platform.machine()}" for name in ("manylinux_2_17", "musllinux_1_1")]


def headers(*fields: tuple[str, str]) -> bytes:
    return "".join(f"{name}: {value}\n" for name, value in fields).encode()


def record_line(name: str, content: bytes) -> str:
    digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=").decode()
    return f"{name},sha256={digest},{len(content)}\n"


def build(program: Path, version: str, packages: Path) -> Path:
    # Cargo's 1.0.0-rc.1 is 1.0.0rc1 in Python.
    release, _, prerelease = version.partition("-")
    version = release + prerelease.replace(".", "")
    info, script = f"splitbrain-{version}.dist-info", f"splitbrain-{version}.data/scripts/splitbrain"
    files = {script: program.read_bytes()}
    files |= {f"{info}/licenses/{it}": Path(it).read_bytes() for it in LICENCES}
    crates = notices.crates()
    files[f"{info}/licenses/{NOTICES}"] = notices.notices(crates).encode()
    files[f"{info}/METADATA"] = headers(
        ("Metadata-Version", "2.4"),
        ("Name", "splitbrain"),
        ("Version", version),
        ("Summary", "Jepsen-style fault injection for distributed databases"),
        ("License-Expression", notices.expression(crates)),
        *(("License-File", it) for it in [*LICENCES, NOTICES]),
    )
    files[f"{info}/WHEEL"] = headers(
        ("Wheel-Version", "1.0"),
        ("Generator", "splitbrain"),
        ("Root-Is-Purelib", "false"),
        *(("Tag", f"py3-none-{it}") for it in PLATFORMS),
    )
    record = "".join(record_line(name, content) for name, content in files.items())
    files[f"{info}/RECORD"] = f"{record}{info}/RECORD,,\n".encode()

    wheel = packages / f"splitbrain-{version}-py3-none-{'.'.join(PLATFORMS)}.whl"
    with zipfile.ZipFile(wheel, "w") as archive:
        for name, content in files.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = (stat.S_IFREG | (0o755 if name == script else 0o644)) << 16
            archive.writestr(entry, content, zipfile.ZIP_DEFLATED)
    return wheel


if __name__ == "__main__":
    print(build(Path(sys.argv[1]), sys.argv[2], Path(sys.argv[3])))
