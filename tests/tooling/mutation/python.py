"""Runs tests with each mutant of the decisions of krc.sql; python.txt explains the survivors.

Each run is a forked process, which imports the mutant in place of its file.
"""

import ast
import copy
import os
import signal
import sys
from collections import Counter
from importlib.machinery import SourceFileLoader
from pathlib import Path

import pytest
from run import read_explained

RULES, FENCE = (f"tests/unit/python/test_sql_{name}.py" for name in ("rules", "fence"))
# For each file its judge, and its mutated functions unless they all are.
FILES = {
    "_marks.py": (RULES, None),
    "_rules.py": (RULES, None),
    "_losses.py": (RULES, {"losses_of"}),
    "_tables.py": (FENCE, {"read", "insert", "save", "_move", "_have_changed"}),
}
BOUNDS = {ast.Lt: ast.LtE, ast.LtE: ast.Lt, ast.Gt: ast.GtE, ast.GtE: ast.Gt}
LIMIT_SECONDS = 120


def conditions_in(node):
    match node:
        case ast.If() | ast.IfExp() | ast.While():
            return [node.test]
        case ast.BoolOp():
            return node.values
        case ast.comprehension():
            return node.ifs
    return [node] if isinstance(node, ast.Compare) else []


def changes_in(statement):
    """Yields each node with what replaces it."""
    nodes = list(ast.walk(statement))
    for node in dict.fromkeys(found for outer in nodes for found in conditions_in(outer)):
        yield from ((node, ast.Constant(value)) for value in (True, False))
    for node in nodes:
        if isinstance(node, ast.Compare) and (other := BOUNDS.get(type(node.ops[0]))):
            yield node, ast.Compare(node.left, [other(), *node.ops[1:]], node.comparators)
        elif isinstance(node, ast.Constant) and isinstance(value := node.value, int):
            yield node, ast.Constant(not value if isinstance(value, bool) else value + 1)


def mutants_of(file, functions):
    tree = ast.parse(Path("python/krc/sql", file).read_text())
    for top in tree.body:
        for statement in top.body if isinstance(top, ast.ClassDef) else [top]:
            name = getattr(statement, "name", "the module")
            for old, new in changes_in(statement) if not functions or name in functions else ():
                mutant = ast.fix_missing_locations(copy.deepcopy(tree, {id(old): new}))
                yield f"{file} {name}: «{ast.unparse(old)} → {ast.unparse(new)}»", mutant


def passes(judge, file=None, tree=None):
    if child := os.fork():
        return os.waitpid(child, 0)[1] == 0
    get_code = SourceFileLoader.get_code

    def get_mutant(loader, name):
        is_chosen = loader.path.endswith(f"krc/sql/{file}")
        return compile(tree, loader.path, "exec") if is_chosen else get_code(loader, name)

    SourceFileLoader.get_code = get_mutant
    signal.alarm(LIMIT_SECONDS)
    os.dup2(os.open(os.devnull, os.O_WRONLY), 1)
    os._exit(pytest.main(["-x", "--tb=no", "--assert=plain", "--noconftest", judge]))


def main():
    explained, n = read_explained(Path(__file__).with_suffix(".txt")), Counter()
    unused = set(explained)
    for file, (judge, functions) in FILES.items():
        if not passes(judge):
            sys.exit(f"{judge} fails without a mutant")
        for name, tree in mutants_of(file, functions):
            if not passes(judge, file, tree):
                n["killed"] += 1
            elif name in explained:
                n["explained"] += 1
                unused.discard(name)
            else:
                n["left"] += 1
                print(f"survives {judge}:\n    {name}", flush=True)
    for name in sorted(unused):
        print(f"killed, or no longer in the code:\n    {name}")
    failed = n["left"] + len(unused)
    print(f"krc.sql: {n.total()} mutants, {n['killed']} killed, {n['explained']} explained")
    print(f"krc.sql: {n['killed'] + n['explained']} passed, {failed} failed")
    return failed > 0


if __name__ == "__main__":
    sys.exit(main())
