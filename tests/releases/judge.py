"""Runs tests of a release, and compares the checks that fail with those in differences.toml.

    judge.py RELEASE TREE                    only checks the list
    judge.py RELEASE TREE COMMAND FILE...    COMMAND runs the tests in these files

go_on.* append each check that fails to the file $FAILED_CHECKS: its name, what it expected (only
scripts say that), and what it got, each with a zero byte at its end.
"""

import os
import re
import subprocess
import sys
import tempfile
import tomllib
from pathlib import Path
from typing import NamedTuple

HERE = Path(__file__).resolve().parent
LIST = HERE / "differences.toml"
KINDS = {"wording", "corrected", "added", "superseded"}
WORD = re.compile(r"[\w.-]+")
PORT = re.compile(r"(?<=127\.0\.0\.1:)\d{4,5}\b")


class Difference(NamedTuple):
    check: str
    now: str  # a part of what the check gets
    kind: str
    is_by_chance: bool = False  # it may fail any number of times, because it depends on timing

    @property
    def file(self) -> str:
        return self.check.partition("::")[0]


class Failure(NamedTuple):
    check: str
    expected: str
    got: str


def differences_of(release: str, tree: Path) -> list[Difference]:
    """One for each time that a check fails."""
    found = []
    tables = tomllib.loads(LIST.read_text())
    for entry in (it for names in tables if release in names.split() for it in tables[names]):
        kinds = entry.keys() - {"checks"}
        if len(kinds) != 1 or not kinds <= KINDS or not entry[min(kinds)]:
            sys.exit(f"{LIST}: {entry} needs one reason: {', '.join(sorted(KINDS))}")
        for check, now, *times in entry["checks"]:
            difference = Difference(check, now, min(kinds), times == ["any"])
            if not (tree / difference.file).is_file():
                sys.exit(f"{LIST}: {release} has no file {difference.file}")
            found += [difference] * (times[0] if times and not difference.is_by_chance else 1)
    return found


def run(command: str, file: str, listed: list[Difference]) -> tuple[str, list[Failure]]:
    """The output ends with the line of scripts/tally."""
    with tempfile.NamedTemporaryFile() as failed:
        environment = os.environ | {
            "FAILED_CHECKS": failed.name,
            "LISTED_CHECKS": "".join(f"\n{difference.check}" for difference in listed) + "\n",
            "TEST_FILE": file,
        }
        tally = [HERE.parents[1] / "scripts/tally", "", command]
        output = subprocess.run(tally, env=environment, stdout=subprocess.PIPE, check=False).stdout
        fields = PORT.sub("PORT", failed.read().decode(errors="replace")).split("\0")
    failures = [Failure(*fields[at : at + 3]) for at in range(0, len(fields) - 1, 3)]
    return output.decode(errors="replace"), failures


def shows(failure: Failure, difference: Difference) -> bool:
    if failure.check != difference.check:
        return False
    lost_words = {*WORD.findall(failure.expected)} - {*WORD.findall(failure.got)}
    if difference.kind == "added" and lost_words:
        return False
    if difference.is_by_chance:
        return re.search(difference.now, failure.got) is not None
    is_whole = difference.now == "" or difference.now.isdigit()
    return difference.now == failure.got if is_whole else difference.now in failure.got


def judge(release: str, command: str, files: list[str], listed: list[Difference]) -> int:
    output, failures = run(command, files[0], listed)
    passed, stopped = map(int, re.findall(r"\d+", output.splitlines()[-1]))
    if stopped:
        print(output)
    absent, unlisted = [d for d in listed if not d.is_by_chance], 0
    for failure in failures:
        if match := next((d for d in absent if shows(failure, d)), None):
            absent.remove(match)
            continue
        if any(d.is_by_chance and shows(failure, d) for d in listed):
            continue
        unlisted += 1
        print(f"{release}: NOT LISTED: {failure.check}")
        print(f"expected:\n{failure.expected}\n" * bool(failure.expected) + f"got:\n{failure.got}")
    for difference in absent:
        print(f"{release}: LISTED, BUT DID NOT OCCUR: {difference.check}")
    if len(failures) > unlisted:
        print(f"{release}: {len(failures) - unlisted} differences as listed")
    failed = max(stopped, unlisted) + len(absent)
    print(f"{release}/{os.path.commonpath(files)}: {passed} passed, {failed} failed")
    return int(failed > 0)


def main(release: str, tree: str, command: str = "", *files: str) -> int:
    listed = [d for d in differences_of(release, Path(tree)) if d.file in files]
    return judge(release, command, list(files), listed) if command else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
