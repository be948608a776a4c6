"""Keeps a transaction from committing if the schema registry has failed during its handler.

A handler that catches every exception would otherwise set sound records aside.
"""

from .. import errors


class RegistryGuard:
    """A context for the handler.  It raises a failure that the handler has caught or wrapped."""

    def __init__(self) -> None:
        self._failure: errors.Error | None = None

    def take_failure(self, failure: errors.Error) -> None:
        self._failure = failure

    def __enter__(self) -> None:
        self._failure = None

    def __exit__(self, _kind: object, raised: BaseException | None, _traceback: object) -> None:
        failure, self._failure = self._failure, None
        if failure is not None and (raised is None or isinstance(raised, Exception)):
            raise failure
