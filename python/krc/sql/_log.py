"""The logger of krc.sql, and what its messages share."""

import logging

from .. import errors

log = logging.getLogger("krc")

SAFE = "no record is lost or saved twice"


class Warnings:
    """Logs each warning only once.  A run has one of these for all its connections."""

    def __init__(self) -> None:
        self._given: set[str] = set()

    def is_new(self, template: str) -> bool:
        return template not in self._given

    def give(self, template: str, *values: object) -> None:
        if self.is_new(template):
            self._given.add(template)
            log.warning(template, *values)


def explain(error: BaseException, message: str) -> None:
    """Adds a message to an exception that run() raises, and logs it."""
    log.error("%s", message)
    if isinstance(error, errors.Error):
        error.args = (f"{error}; {message}",)
    else:
        error.add_note(f"krc: {message}")
