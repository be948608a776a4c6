"""The batches of libkrc that stand for Batch objects which the application still has.

Python has copied their records.  They are kept so that libkrc knows which work is unfinished.  All
methods use the consumer's handle.
"""
import weakref

from ._batch import Batch
from ._native import lib

Place = tuple[str, int]
Reference = weakref.ref[Batch]


class Outstanding:
    def __init__(self) -> None:
        self.revoked: set[Place] = set()  # their batches go at the next poll
        self._kept: dict[Reference, tuple[Place, int]] = {}
        self._newest: dict[Place, Reference] = {}
        self._collected: list[Reference] = []  # any thread appends, at any time
        self._has_workers = False

    def watch(self, batch: Batch) -> Reference:
        reference = weakref.ref(batch, self._collected.append)
        hash(reference)  # possible only while the batch lives; it is remembered
        self._newest[batch.topic, batch.partition] = reference
        return reference

    def keep(self, reference: Reference, pointer: int) -> None:
        if (batch := reference()) is None:
            lib.krc_release(pointer)
        else:
            self._kept[reference] = (batch.topic, batch.partition), pointer
            lib.krc_drop_records(pointer)

    def take(self, batch: Batch) -> int | None:
        """None: it was taken before, or its partition is gone."""
        self._has_workers = True
        return self._kept.pop(weakref.ref(batch), (None, None))[1]

    def release_collected(self) -> None:
        while self._collected:
            self._release(self._collected.pop())

    def release_revoked(self) -> None:
        for reference, (place, _) in list(self._kept.items()):
            if place in self.revoked:
                self._release(reference)
        self.revoked.clear()

    def after_seek(self, place: Place) -> None:
        """Without workers, the newest batch is just the variable of a loop."""
        self.release_collected()
        if place in self._newest and not self._has_workers:
            self._release(self._newest.pop(place))

    def _release(self, reference: Reference) -> None:
        if kept := self._kept.pop(reference, None):
            lib.krc_release(kept[1])
