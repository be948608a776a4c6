"""Keeps a transaction from committing if the schema registry has failed during its handler.

A handler that catches every exception would otherwise set sound records aside.
"""

from .. import Consumer


class RegistryGuard:
    """A context for the handler.  It raises a failure that the handler has caught or wrapped."""

    def __init__(self, consumer: Consumer) -> None:
        self._config = consumer._config
        self._config.is_registry_guarded = True

    def __enter__(self) -> None:
        self._config.registry_failure = None

    def __exit__(self, _kind: object, raised: BaseException | None, _traceback: object) -> None:
        failure, self._config.registry_failure = self._config.registry_failure, None
        if failure is not None and (raised is None or isinstance(raised, Exception)):
            raise failure
