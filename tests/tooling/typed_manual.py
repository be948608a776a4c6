"""Type-checks the Python programs of the README and the manual against the package in python/.

typed_manual.py DIRECTORY      the programs and mypy's cache are written there
"""

import os
import re
import subprocess
import sys
from pathlib import Path

# These pages show signatures instead of programs.
GENERATED = Path("docs/reference/python")


def programs():
    """Yields a name and a text for each program, whose lines keep their numbers on the page.  A
    block without an import, or one that is appended to a file, is only a fragment."""
    for page in [Path("README.md"), *sorted(Path("docs").rglob("*.md"))]:
        text = "" if GENERATED in page.parents else page.read_text()
        for block in re.finditer(r"(?ms)^```python\n(.*?)^```$", text):
            before = text.count("\n", 0, block.start(1))
            is_appended = text[: block.start()].endswith("(append)\n\n")
            if re.search(r"(?m)^(import|from) ", block[1]) and not is_appended:
                yield re.sub(r"\W", "_", f"{page}_{before}"), "\n" * before + block[1]


def main(directory):
    directory.mkdir(parents=True, exist_ok=True)
    files = []
    for name, text in programs():
        files.append(directory / f"{name}.py")
        files[-1].write_text(text)
    flags = "--check-untyped-defs", "--ignore-missing-imports", "--follow-imports=silent"
    flags += "--cache-dir", str(directory / "cache"), "--no-error-summary"
    command = sys.executable, "-m", "mypy", *flags, *files
    return subprocess.run(command, env=os.environ | {"MYPYPATH": "python"}).returncode


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
