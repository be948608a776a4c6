"""minimise.py BUILD FOUND TARGET...: merges FOUND into the corpora, and minimises these.

Inputs that a person has named always stay.  Of those named by their hash, the ones that add the
most coverage for their size are chosen, until all is covered or the budget is used up.
"""
import re
import shutil
import subprocess
import sys
import tempfile
from contextlib import suppress
from pathlib import Path

BUILD, FOUND, *TARGETS = sys.argv[1:]
BUDGET = 16 << 10  # bytes for each target; make check-all runs them all
FILE_COST = 256


def features_of(target, folders):
    """The edges that each input reaches, from the control file of libFuzzer's merge."""
    with tempfile.TemporaryDirectory() as empty, tempfile.NamedTemporaryFile("r") as control:
        subprocess.run([f"{BUILD}/tests/fuzz/{target}", "-set_cover_merge=1", "-use_counters=0",
                        "-timeout=60", f"-merge_control_file={control.name}",
                        f"-artifact_prefix={empty}/", empty, *folders],
                       check=True, stderr=subprocess.DEVNULL)
        lines = Path(control.name).read_text().splitlines()
    paths = [Path(line) for line in lines[2:2 + int(lines[0])]]
    rows = [line.split() for line in lines if line.startswith("FT ")]
    features = {paths[int(row[1])]: set(row[2:]) for row in rows}
    for path in set(paths) - set(features):
        sys.exit(f"{target} fails with the input {path.name}")
    return features


def choose(features, covered):
    costs = {path: path.stat().st_size + FILE_COST for path in features}
    left = BUDGET
    while features := {path: new for path, edges in features.items()
                       if costs[path] <= left and (new := edges - covered)}:
        best = max(features, key=lambda path: (len(features[path]) / costs[path], path.name))
        covered |= features[best]
        left -= costs[best]
        yield best


def minimise(target, found):
    corpus = Path("tests/fuzz/corpus", target)
    features = features_of(target, [corpus, found])
    hashed = {path: features[path] for path in features if re.fullmatch("[0-9a-f]{40}", path.name)}
    covered = set().union(*(features[path] for path in features if path not in hashed))
    chosen = {path.name: path for path in choose(hashed, covered)}
    for path in hashed:
        if path.parent == corpus and path.name not in chosen:
            path.unlink()
    for path in chosen.values():
        if path.parent != corpus:
            shutil.copy(path, corpus)
    print(f"{target}: kept {len(chosen)} of {len(hashed)} found inputs, and {len(covered)} of "
          f"{len(covered.union(*hashed.values()))} edges", flush=True)


for name in TARGETS:
    with tempfile.TemporaryDirectory() as copy:
        for file in Path(FOUND).glob(f"{name}/*"):
            with suppress(FileNotFoundError):  # a running fuzzer replaces inputs by shorter ones
                shutil.copy(file, copy)
        minimise(name, copy)
