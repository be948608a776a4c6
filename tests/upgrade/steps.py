"""Finds the upgrade steps in the changelog's section on the release after the last one."""

import re

MARK = re.compile(r"<!-- breaks (\S+): (.+?) -->")


class Steps:
    def __init__(self, changelog, released_changelog):
        """The sections that the release's own changelog has are history, and excuse nothing."""
        (released, *_) = re.findall(r"(?m)^## (\S+)", released_changelog)
        new = re.split(rf"(?m)^## {re.escape(released)}\s", changelog)[0]
        rows = [row.split("|")[1:-1] for row in re.findall(r"(?m)^\|.*\|$", new)]
        # A row has three cells: what a program uses, what has changed, and the step.
        self.rows = [row for row in rows if len(row) == 3 and MARK.sub("", row[2]).strip()]

    def cover_name(self, *words):
        """Whether the first cell of a row about a removal has all these words as code."""
        removed = (used for used, change, _ in self.rows if change.strip().startswith("Removed."))
        return any({*words} <= words_of_code(used) for used in removed)

    def cover_command(self, page, command):
        marks = (mark for row in self.rows for mark in MARK.findall("|".join(row)))
        return any(page == marked and fragment in command for marked, fragment in marks)


def words_of_code(text):
    return {word for code in re.findall("`(.*?)`", text) for word in re.findall(r"[\w.-]+", code)}
