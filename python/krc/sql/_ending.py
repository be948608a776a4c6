"""Makes a run with an end fail if records are missing, after it has saved all the others."""

import logging
from collections.abc import Collection, Iterable

from .. import Kind, errors, topic_matches
from ._retries import NAMES_MAX
from ._tables import Loss


def denial(topic: str, names: Iterable[str]) -> str:
    """The advised pattern still matches the topics that are created later."""
    pattern = next(name for name in names if matching([topic], [name]))
    rest = f".*?(?:{pattern})" if "|" in pattern else pattern[1:]
    cure = f'subscribe to "^(?!{topic.replace(".", "[.]")}$){rest}" instead of "{pattern}"'
    return (
        f'the topic "{topic}" was not read, because the cluster now denies it: grant Read on it. '
        f"Kafka also denies a deleted topic whose ACLs are gone; in that case, {cure}"
    )


def matching(topics: Collection[str], names: Iterable[str]) -> set[str]:
    """Returns the topics that the patterns among `names` match."""
    patterns = [name for name in names if name.startswith("^")]
    return {topic for topic in topics if any(topic_matches(it, topic) for it in patterns)}


class Ending:
    """It outlives a run that fails for another reason, because polls report each error once."""

    def __init__(self) -> None:
        self.has_end = True
        self._failure: errors.Error | None = None
        self._losses: list[Loss] = []

    @property
    def has_failed(self) -> bool:
        return self._failure is not None

    def defers(self, error: errors.Error) -> bool:
        """Takes a poll's error if the run can continue with the other partitions."""
        stops_partition = error.partition is not None and error.level == logging.ERROR
        if not (error.kind is Kind.END_INCOMPLETE or (self.has_end and stops_partition)):
            return False
        self._failure = self._failure or error
        return True

    def note_recorded(self, losses: Iterable[Loss]) -> None:
        if self.has_end:
            self._losses += losses

    def note_denied(self, denied: Collection[str], names: Iterable[str]) -> None:
        if denied and self._failure is None:
            first, *others = sorted(denied)
            more = f". It also denies {', '.join(others)}" if others else ""
            self._failure = errors.IncompleteError(denial(first, names) + more)
            self._failure.topic, self._failure.kind = first, Kind.END_INCOMPLETE

    def check(self) -> None:
        failure, losses = self._failure, self._losses
        self._failure, self._losses = None, []
        lost = error_of(losses) if losses else None
        if failure and lost:
            failure.args = (f"{failure}; {lost}",)
        if error := failure or lost:
            raise error


def error_of(losses: list[Loss]) -> errors.LostError:
    texts = [f"{loss.topic}-{loss.partition}: {loss.message}" for loss in losses[:NAMES_MAX]]
    error = errors.LostError(
        f"{'; '.join(texts)}; krc_losses lists each loss, and the next run continues after them"
    )
    error.topic, error.partition, error.offset = losses[0][:3]
    return error
