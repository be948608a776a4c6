"""Quotes the arguments of the commands that messages suggest, which users paste into a shell."""

import shlex


def argument(flag: str, value: str) -> str:
    """A value that begins with a dash is joined to its flag, so that it is not taken for a flag."""
    separator = " " if not value.startswith("-") else "=" if flag.startswith("--") else ""
    return flag + separator + shlex.quote(value)
