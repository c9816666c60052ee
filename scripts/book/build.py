"""Builds the manual into DIRECTORY/book with mdBook, and checks the links of the result.

The chapters are README.md, the list items of the index, and every page that these lead to.
"""

import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit

MDBOOK_VERSION = "0.5.2"
HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
README = ROOT / "README.md"
INDEX = ROOT / "docs/README.md"
# Code is matched first, so that nothing in it counts as a link.
CODE_OR_LINK = re.compile(r"(`+).*?\1|\]\((?P<path>[^)#:\s]+)(?=[)#])", re.DOTALL)


class Sources:
    """Copies pages, and all that they link to, into mdBook's source directory."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.titles: dict[Path, str] = {}

    def write(self, path: Path, content: bytes) -> Path:
        copy = self.directory / path.relative_to(ROOT)
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.write_bytes(content)
        return path

    def add(self, path: Path) -> Path:
        """Returns the path that links to this file or directory must use."""
        if (path / "README.md").exists():
            path /= "README.md"
        if path.is_dir():
            files = "".join(f"- [{it.name}]({it.name})\n" for it in sorted(path.iterdir()) if it.is_file())
            return self.add_page(path / "README.md", f"# {path.relative_to(ROOT)}\n\n{files}")
        if path.suffix == ".md":
            return self.add_page(path, path.read_text("utf-8"))
        # Browsers download source files instead of showing them, unless they end in .txt.
        suffix = "" if path.suffix in (".png", ".svg") else ".txt"
        return self.write(path.with_name(path.name + suffix), path.read_bytes())

    def add_page(self, page: Path, text: str) -> Path:
        def follow(match: re.Match[str]) -> str:
            if not match["path"]:
                return match[0]
            path = (page.parent / match["path"]).resolve()
            if not path.exists() or not path.is_relative_to(ROOT):
                return match[0]  # `broken_links` reports it.
            return "](" + os.path.relpath(self.add(path), page.parent)

        if page not in self.titles:
            self.titles[page] = text.partition("\n")[0].lstrip("# ")
            self.write(page, CODE_OR_LINK.sub(follow, text).encode())
        return page

    def summary(self) -> str:
        lines = ["[Introduction](README.md)", "[All pages](docs/README.md)"]
        rest = set(self.titles) - {README, INDEX}
        heading: list[str] = []
        for line in INDEX.read_text("utf-8").splitlines():
            if line.startswith("## "):
                heading = [f"\n{line[1:]}\n"]
            elif item := re.match(r"- \[(.+?)\]\((.+?)\)", line):
                page = (INDEX.parent / item[2]).resolve()
                if page in rest:
                    rest.remove(page)
                    lines += [*heading, f"- [{item[1]}]({page.relative_to(ROOT)})"]
                    heading = []
        lines.append("\n# Appendix\n")
        targets = {page for page in rest if page.parent.parent == ROOT / "targets"}
        for title, pages in ("Built-in targets", targets), ("Other pages", rest - targets):
            lines.append(f"- [{title}]()")
            lines += [f"  - [{self.titles[page]}]({page.relative_to(ROOT)})" for page in sorted(pages)]
        return "\n".join(lines) + "\n"


class Page(HTMLParser):
    """The anchors and links of a built page."""

    def __init__(self, path: Path) -> None:
        super().__init__()
        self.anchors = {""}
        self.links: list[str] = []
        self.feed(path.read_text("utf-8"))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        for name, value in attrs:
            if value and name == "id":
                self.anchors.add(value)
            elif value and name in ("href", "src") and tag != "base":
                self.links.append(value)


def broken_links(book: Path) -> list[str]:
    pages = {path: Page(path) for path in sorted(book.rglob("*.html"))}
    problems = []
    for path, page in pages.items():
        for link in page.links:
            url = urlsplit(link)
            if url.scheme:
                continue
            file = (path.parent / unquote(url.path)).resolve() if url.path else path
            if not file.is_file() or not file.is_relative_to(book):
                problems.append(f"{path.relative_to(book)}: {link}: no such file")
            elif file in pages and unquote(url.fragment) not in pages[file].anchors:
                problems.append(f"{path.relative_to(book)}: {link}: no such anchor")
    return problems


def mdbook(directory: Path) -> str | Path:
    if found := shutil.which("mdbook"):
        return found
    root = directory / f"mdbook-{MDBOOK_VERSION}"
    if not (root / "bin/mdbook").exists():
        options = ["--locked", "--debug", "--no-default-features", "--features=search", f"--root={root}"]
        subprocess.run(["cargo", "install", f"mdbook@{MDBOOK_VERSION}", *options], check=True)
    return root / "bin/mdbook"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=Path)
    directory = parser.parse_args().directory.resolve()
    book = directory / "book"
    with tempfile.TemporaryDirectory() as staging:
        sources = Sources(Path(staging, "src"))
        sources.add(README)
        sources.add(INDEX)
        sources.write(ROOT / "SUMMARY.md", sources.summary().encode())
        for name in "book.toml", "manual.css":
            shutil.copy(HERE / name, staging)
        subprocess.run([mdbook(directory), "build", staging, "--dest-dir", book], check=True)
    if problems := broken_links(book):
        sys.exit("\n".join(problems))
    print(f"Open {book / 'index.html'}")


if __name__ == "__main__":
    try:
        main()
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"error: {error}")
