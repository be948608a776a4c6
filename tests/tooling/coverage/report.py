"""Reports what the tests have run of each module.  See README.md.

    report.py FOLDER REASONS < the output of gcov --json-format --stdout --branch-probabilities
"""
import json
import os
import re
import sys
from collections import Counter, namedtuple
from fnmatch import fnmatchcase
from linecache import getline
from pathlib import Path

# The least share that the tests must run, in percent.
LINES = {"base": 98, "base/metrics": 95, "kafka/protocol": 98, "tools/internal_topics": 95,
         "kafka/records": 98, "kafka/logdir": 98, "kafka/security": 95, "kafka/groups": 98,
         "kafka/cluster": 98, "offsets": 98, "txnfilter": 98, "store": 98, "consumer": 95,
         "consumer/config": 95, "tools/output": 95, "tools/output/decode": 95, "tools/replay": 95,
         "tools/admin": 95, "tools/backup/verify": 98, "tools/backup": 95, "tools/migrate": 95,
         "tools/archive": 95, "tools/window": 95, "tools/util": 95, "tools/protocol": 98,
         "tools/batches": 95, "tools/store_tables": 95, "tools/scan": 95, "tools/scope": 95,
         "cmd": 0}
BRANCHES = {"kafka/records": 90, "txnfilter": 90, "offsets": 90}

Line = namedtuple("Line", "file number function")
Rule = namedtuple("Rule", "files functions pattern reason")


def module_of(file):
    """The innermost one that has a threshold, or None."""
    return max((module for module in LINES if file.startswith(f"{module}/")), key=len, default=None)


def text_of(line):
    return getline(line.file, line.number).strip()


def read_counts(reports):
    """Headers, and files that are compiled twice, are in several reports: their counts add up."""
    lines, branches, known = Counter(), Counter(), {}
    for file in (file for report in reports for file in json.loads(report)["files"]):
        name = os.path.normpath(file["file"])
        for entry in file["lines"] if module_of(name) else []:
            place = name, entry["line_number"]
            line = known.setdefault(place, Line(*place, entry.get("function_name", "-")))
            lines[line] += entry["count"]
            for index, branch in enumerate(entry["branches"]):
                branches[line, index] += branch["count"]
    return lines, branches


def read_rules(path):
    rules = []
    for row in Path(path).read_text().splitlines():
        if row.startswith(" "):
            names, _, pattern = row.partition(" ~ ")
            files, *functions = names.split()
            rules += [Rule(files, function, pattern, reason) for function in functions]
        elif row and not row.startswith("#"):
            reason = row
    return rules


def statement_of(line):
    """The line, with the earlier lines of its statement and of a condition without braces."""
    before = line._replace(number=line.number - 1)
    if text_of(before).endswith((";", "{", "}", "*/")) or not text_of(before):
        return text_of(line)
    return f"{statement_of(before)} {text_of(line)}"


def rule_of(line, rules):
    return next((rule for rule in rules if fnmatchcase(line.file, rule.files)
                 and fnmatchcase(line.function, rule.functions)
                 and re.search(rule.pattern, statement_of(line))), None)


def describe(line):
    return f"{line.file}:{line.number}: {line.function}: {text_of(line)}"


def write_left(path, left, rules):
    reasons = {}
    for line, rule in left.items():
        reasons.setdefault(rule.reason if rule else "NO REASON", []).append(describe(line))
    reasons["Rules that no line has needed"] = [
        " ".join(rule[:3]) for rule in sorted(set(rules) - set(left.values()))]
    path.write_text("".join(f"{reason} ({len(rows)})\n" + "".join(f"    {row}\n" for row in rows)
                            for reason, rows in sorted(reasons.items())))


def write_tracefile(path, lines, branches):
    """For genhtml."""
    files = {}
    for line, count in lines.items():
        files.setdefault(line.file, []).append(f"DA:{line.number},{count}\n")
    for (line, index), count in branches.items():
        files[line.file].append(f"BRDA:{line.number},0,{index},{count}\n")
    path.write_text("".join(f"SF:{os.path.abspath(file)}\n{''.join(rows)}end_of_record\n"
                            for file, rows in files.items()))


def judge(counts, least):
    """Returns cells of the table, and whether the share is high enough.  Rounds down."""
    run = sum(count > 0 for count in counts)
    share = 1000 * run // max(len(counts), 1) / 10
    return f"{len(counts):9} {len(counts) - run:5} {share:6.1f} {least or '-':>5}", share >= least


def print_table(lines, branches):
    """Returns whether each module has passed."""
    verdicts = []
    print(f"{'module':21}", *(f"{what:>9}  left      % least" for what in ("lines", "branches")))
    for module, least in LINES.items():
        cells, enough = zip(
            judge([count for line, count in lines.items() if module_of(line.file) == module], least),
            judge([count for (line, _), count in branches.items() if module_of(line.file) == module],
                  BRANCHES.get(module, 0)))
        print(f"{module:21}", *cells, *([] if all(enough) else ["TOO LOW"]))
        verdicts.append(all(enough))
    return verdicts


def main(folder, reasons):
    lines, branches = read_counts(sys.stdin)
    rules = read_rules(reasons)
    left = {line: rule_of(line, rules) for line in sorted(lines) if lines[line] <= 0}
    write_left(Path(folder, "left.txt"), left, rules)
    write_tracefile(Path(folder, "lcov.info"), lines, branches)
    for line in (line for line, rule in left.items() if rule is None):
        print(f"no test and no reason: {describe(line)}")
    verdicts = print_table(lines, branches)
    print(f"coverage: {verdicts.count(True)} passed, {verdicts.count(False)} failed")
    return not all(verdicts)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
