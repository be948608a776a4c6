"""Writes measured sections into the pages.

    results.py FILE

A section replaces the one of RESULTS.md that has its title, or else is added at the end.  The
table of the section "Speed" replaces the one in that section of the README.  BENCH_PAGES
names another checkout.
"""
import os
import platform
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(os.environ.get("BENCH_PAGES", "."))
PAGE, README, SPEED = ROOT / "bench/RESULTS.md", ROOT / "README.md", "## Speed"
TABLE = re.compile(r"^\|.*(?:\n\|.*)*", re.MULTILINE)
ORIGIN = re.compile(r"^\*krc .*\*$", re.MULTILINE)


def origin() -> str:
    krc = f"{os.environ.get('BUILD', 'build/release')}/krc"
    version = subprocess.check_output([krc, "--version"], text=True).split()[1]
    name = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    processor = name[1] if name else platform.machine()
    return f"*krc {version}, on {os.cpu_count()} cores of {processor}*"


def sections(path: Path) -> dict[str, str]:
    parts = [part.strip() for part in re.split("^(?=## )", path.read_text(), flags=re.MULTILINE)]
    return {part.splitlines()[0]: part for part in parts if part}


def replace_section(path: Path, title: str, text: str) -> None:
    path.write_text("\n\n".join((sections(path) | {title: text}).values()) + "\n")


def write_readme(measured: str) -> None:
    (table,) = TABLE.findall(measured)
    text = TABLE.sub(lambda _: table, sections(README)[SPEED])
    replace_section(README, SPEED, ORIGIN.sub(origin(), text))


def main(measured: Path) -> None:
    for title, text in sections(measured).items():
        if title == SPEED:
            write_readme(text)
        elif title.startswith("## "):
            replace_section(PAGE, title, f"{text}\n\n{origin()}")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
