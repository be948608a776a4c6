"""Puts measured sections into RESULTS.md, in place of those with the same titles.

    results.py FILE
"""
import os
import platform
import re
import subprocess
import sys
from pathlib import Path

PAGE = Path(os.environ.get("BENCH_RESULTS", Path(__file__).with_name("RESULTS.md")))


def origin() -> str:
    krc = f"{os.environ.get('BUILD', 'build/release')}/krc"
    version = subprocess.check_output([krc, "--version"], text=True).split()[1]
    name = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    return f"*{version}, {name[1] if name else platform.machine()}*"


def sections(text: str) -> dict[str, str]:
    parts = [part.strip() for part in re.split("^(?=## )", text, flags=re.MULTILINE)]
    return {part.splitlines()[0]: part for part in parts if part}


def main(measured: str) -> None:
    page = sections(PAGE.read_text())
    for title, text in sections(Path(measured).read_text()).items():
        if title.startswith("## "):
            page[title] = f"{text}\n\n{origin()}"
    PAGE.write_text("\n\n".join(page.values()) + "\n")


if __name__ == "__main__":
    main(sys.argv[1])
