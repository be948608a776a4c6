"""Measures the share of bad records among the latest ones, for max_bad_share."""

from typing import NamedTuple

WINDOW, SEEN_MIN = 500, 100  # records


class Window(NamedTuple):
    """It is immutable, so that a transaction that rolls back leaves no trace."""

    seen: int = 0
    bad: tuple[int, ...] = ()  # for each recent bad record, the value of `seen` after it

    def with_good(self, count: int) -> "Window":
        return self._replace(seen=self.seen + count)

    def with_bad(self) -> "Window":
        seen = self.seen + 1
        return Window(seen, (*(it for it in self.bad if it > seen - WINDOW), seen))

    def excess(self, share_max: float, added: int) -> str | None:
        """Describes a share above the limit after the first of the `added` records that counts.
        Further good records can only lower it."""
        seen = max(self.seen - added + 1, SEEN_MIN)
        count, size = len(self.bad), min(seen, WINDOW)
        if seen <= self.seen and count / size > share_max:
            return f"{count} of the last {size} records have failed"
        return None
