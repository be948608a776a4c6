"""Lists the mutants of a file of Python, for python.py."""

import ast
import copy
from collections import Counter
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import NamedTuple

BOUNDS = {ast.Lt: ast.LtE, ast.LtE: ast.Lt, ast.Gt: ast.GtE, ast.GtE: ast.Gt}
OPPOSITES = {"any": "all", "all": "any"}
QUOTE_MAX = 70


class Mutant(NamedTuple):
    name: str
    lines: range  # a test that runs none of these cannot notice it
    statement: Callable[[], ast.stmt]


def conditions_in(node):
    match node:
        case ast.If() | ast.IfExp() | ast.While():
            return [node.test]
        case ast.BoolOp():
            return node.values
        case ast.comprehension():
            return node.ifs
    return [node] if isinstance(node, ast.Compare) else []


def replacements_of(node, assignments):
    match node:
        case ast.Compare(ops=[first, *rest]) if type(first) in BOUNDS:
            return [ast.Compare(node.left, [BOUNDS[type(first)](), *rest], node.comparators)]
        case ast.Constant(value=int(value)):
            return [ast.Constant(not value if isinstance(value, bool) else value + 1)]
        case ast.BinOp(op=ast.BitOr() | ast.BitAnd()):
            return [node.left, node.right]
        case ast.BinOp(op=ast.Sub()):
            return [node.left]
        case ast.Name(id=name) if name in OPPOSITES:
            return [ast.Name(OPPOSITES[name], ast.Load())]
        case ast.Expr(value=ast.Call()) | ast.AugAssign() | ast.Raise() | ast.Break():
            return [ast.Pass()]
        case ast.Assign(targets=[target, *_]):
            names = [it.id for it in ast.walk(target) if is_assigned(it)]
            if all(assignments[name] > 1 for name in names):  # or else a name would be undefined
                return [ast.Pass()]
    return []


def is_assigned(node):
    return isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)


def walk(node, statement):
    """Yields each node with its innermost statement, but no annotation."""
    statement = node if isinstance(node, ast.stmt) else statement
    yield node, statement
    for child in ast.iter_child_nodes(node):
        if child not in (getattr(node, "annotation", None), getattr(node, "returns", None)):
            yield from walk(child, statement)


def lines_of(node):
    return range(node.lineno, node.end_lineno + 1)


def quote(node):
    text = ast.unparse(node)
    return text if len(text) <= QUOTE_MAX else f"{text[:QUOTE_MAX]}…"


class Definition(NamedTuple):
    path: Path
    owner: str | None  # its class
    name: str
    statement: ast.stmt
    lines: range

    @property
    def attribute(self):
        is_private = self.name.startswith("__") and not self.name.endswith("__")
        return f"_{self.owner}{self.name}" if is_private else self.name

    def changes(self):
        """Yields each node, what replaces it, and its statement."""
        nodes = dict(walk(self.statement, None))
        conditions = {found for node in nodes for found in conditions_in(node)}
        assignments = Counter(node.id for node in nodes if is_assigned(node))
        assignments.update(node.arg for node in nodes if isinstance(node, ast.arg))
        for node, statement in nodes.items():
            is_condition = node in conditions and not isinstance(node, ast.Constant)
            constants = [ast.Constant(True), ast.Constant(False)] * is_condition
            for new in constants + replacements_of(node, assignments):
                yield node, new, statement

    def mutants(self):
        """No two have the same name, so that an explanation covers only one."""
        seen, source = Counter(), self.path.read_text("utf-8").splitlines()
        for old, new, statement in self.changes():
            change = f"«{quote(old)} → {quote(new)}»"
            if isinstance(old, ast.Constant):
                line = source[old.lineno - 1].partition("  #")[0]
                change = f"{line[: old.col_offset]}{change}{line[old.end_col_offset :]}".strip()
            seen[change] += 1
            number = f" #{seen[change]}" * (seen[change] > 1)
            yield Mutant(
                f"{self.path.name} {self.name}: {change}{number}",
                self.lines if statement is self.statement else lines_of(statement),
                partial(copy.deepcopy, self.statement, {id(old): new}),
            )


def definitions_in(path):
    """Yields the functions, the methods, and the constants whose names are in capitals."""
    body = ast.parse(path.read_text("utf-8")).body
    all_lines = range(body[-1].end_lineno + 1)
    for top in body:
        owner = top.name if isinstance(top, ast.ClassDef) else None
        for statement in top.body if owner else [top]:
            match statement:
                case ast.FunctionDef(name=name) | ast.AsyncFunctionDef(name=name):
                    yield Definition(path, owner, name, statement, lines_of(statement))
                case ast.Assign(targets=[ast.Name(id=name)]) | ast.AnnAssign(ast.Name(id=name)):
                    if name.isupper():
                        yield Definition(path, owner, name, statement, all_lines)
