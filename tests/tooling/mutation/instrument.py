"""Writes a copy of a C file that has all its mutants, and their list in COPY.json.

    instrument.py SOURCE COPY COMPILER_FLAG...
"""
import json
import re
import sys
from collections import Counter
from pathlib import Path

from clang.cindex import CursorKind as Kind, Diagnostic, Index, StorageClass

BOUNDS = {"<": "<=", "<=": "<", ">": ">=", ">=": ">"}
BOOLS = {"true": "false", "false": "true"}
CONDITION_AT = {Kind.IF_STMT: 0, Kind.WHILE_STMT: 0, Kind.DO_STMT: 1, Kind.CONDITIONAL_OPERATOR: 0}


def span(node):
    return node.extent.start.offset, node.extent.end.offset


def evaluated_children(node):
    """Leaves out what the compiler must know: labels, sizes, and static initialisers."""
    children = [child for child in node.get_children() if not child.kind.is_attribute()]
    if node.kind in (Kind.ENUM_DECL, Kind.CXX_UNARY_EXPR):
        return []
    if node.kind == Kind.VAR_DECL and (node.storage_class == StorageClass.STATIC or any(
            token.spelling == "constexpr" for token in node.get_tokens())):
        return []
    if node.kind == Kind.VAR_DECL and node.type.get_array_size() >= 0:
        return [child for child in children if child.kind == Kind.INIT_LIST_EXPR]
    return children[1:] if node.kind == Kind.CASE_STMT else children


def is_named_number(node):
    """A constant of an enum without a name, other than a return code."""
    return (node.kind == Kind.DECL_REF_EXPR and node.referenced.kind == Kind.ENUM_CONSTANT_DECL
            and node.referenced.semantic_parent.is_anonymous()
            and not re.match("KRC_OK|KRC_E_", node.spelling))


class Source:
    def __init__(self, path):
        self.text = Path(path).read_text("latin-1")  # clang counts bytes
        self.function = None
        self.mutants = []
        self.seen = Counter()

    def add(self, start, end, new):
        """Returns the mutant's number.  Its name is its line, with the change in «»."""
        before = self.text[:start].rpartition("\n")[2]
        after = self.text[end:].partition("\n")[0].partition("/*")[0]
        line = " ".join(f"{before}«{self.text[start:end]} → {new}»{after}".split())
        name = f"{self.function}: {line}"
        self.seen[name] += 1
        name += f" ({self.seen[name]})" * (self.seen[name] > 1)
        self.mutants.append((self.text.count("\n", 0, start) + 1, name))
        return len(self.mutants) - 1

    def operator(self, node, children):
        if node.kind == Kind.BINARY_OPERATOR:
            return self.text[span(children[0])[1]:span(children[1])[0]].strip()
        return self.text[span(node)[0]] if node.kind == Kind.UNARY_OPERATOR else None

    def splice(self, start, end, nodes, rewrite):
        """The text from `start` to `end`, with these nodes rewritten."""
        parts = []
        for node in nodes:
            first, last = span(node)
            if start <= first < last <= end:
                parts += self.text[start:first], rewrite(node)
                start = last
        return "".join(parts) + self.text[start:end]

    def conditions(self, node, children):
        if node.kind == Kind.FOR_STMT:
            return [child for child in children[:-1] if self.text[span(child)[1]] == ";"
                    and self.text[:span(child)[0]].rstrip().endswith(";")]
        return [children[CONDITION_AT[node.kind]]] if node.kind in CONDITION_AT else []

    def bound(self, operator, left, right):
        at = self.text.index(operator, span(left)[1])
        number = self.add(at, at + len(operator), BOUNDS[operator])
        return (f"MUTANT_BOUND({number}, ({self.rewrite(left)}), {operator}, "
                f"({self.rewrite(right)}))")

    def constant(self, node, text):
        if text in BOOLS:
            return f"MUTANT_BOOL({self.add(*span(node), BOOLS[text])}, {text})"
        if re.fullmatch(r"-?\d\w*", text) or is_named_number(node):
            new = int(text) + 1 if re.fullmatch(r"-?\d+", text) else "+1"
            return f"MUTANT_NUMBER({self.add(*span(node), new)}, {text})"
        return text if text == "{0}" else None

    def rewrite(self, node, is_condition=False):
        start, end = span(node)
        text, children = self.text[start:end], evaluated_children(node)
        if constant := self.constant(node, text):
            return constant
        if node.kind != Kind.UNEXPOSED_EXPR and (start, end) in map(span, children):
            return text  # a macro
        if [it.kind for it in (node, *children)] == [Kind.UNEXPOSED_EXPR, Kind.BINARY_OPERATOR]:
            return self.rewrite(children[0], is_condition)  # the node only ends a temporary's life
        operator = self.operator(node, children)
        if operator in ("&&", "||", "!") or (is_condition and node.kind == Kind.PAREN_EXPR):
            return self.splice(start, end, children, lambda child: self.rewrite(child, True))
        if operator in BOUNDS:
            text = self.bound(operator, *children)
        else:
            tested = self.conditions(node, children)
            text = self.splice(start, end, children, lambda c: self.rewrite(c, c in tested))
        if is_condition or operator in (*BOUNDS, "==", "!="):
            never, always = self.add(start, end, "false"), self.add(start, end, "true")
            return f"MUTANT_CONDITION({never}, {always}, {text})"
        return text

    def rewrite_function(self, node):
        self.function = node.spelling
        return self.rewrite(node)


def functions(path, text, flags):
    """The arguments of a macro have no places of their own, so KRC_TRY is parsed as a cast."""
    plain = text.replace("KRC_TRY(", "(void) (").encode("latin-1")
    unit = Index.create().parse(path, [*flags, "-w"], [(path, plain)])
    for problem in unit.diagnostics:
        if problem.severity >= Diagnostic.Error:
            sys.exit(str(problem))
    return [node for node in unit.cursor.get_children() if node.kind == Kind.FUNCTION_DECL
            and node.is_definition() and node.location.file.name == path]


def main(path, copy, *flags):
    source = Source(path)
    nodes = functions(path, source.text, flags)
    text = source.splice(0, len(source.text), nodes, source.rewrite_function)
    Path(copy + ".json").write_text(json.dumps(source.mutants))
    Path(copy).write_text('#include "tests/tooling/mutation/mutant.h"\n'
                          f"static _Atomic char mutants_known[{len(source.mutants)}];\n"
                          f'#line 1 "{path}"\n{text}', "latin-1")


main(*sys.argv[1:])
