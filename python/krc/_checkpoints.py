"""Checkpoints, to and from libkrc."""

from collections.abc import Callable
from typing import NamedTuple

from . import _native, errors
from ._calls import call, integer, text, whole
from ._native import lib


class Checkpoint(NamedTuple):
    """A partition's position, as a value that any database can store."""

    next_offset: int
    text: str = ""  # at most 1,023 characters of ASCII; store it unchanged


def native_checkpoint(checkpoint: tuple[int, str | None]) -> _native.Checkpoint:
    if not isinstance(checkpoint, tuple) or len(checkpoint) != 2:
        raise TypeError(f"pass a krc.Checkpoint(next_offset, text), not {checkpoint!r}")
    encoded = text(checkpoint[1] or "")
    if len(encoded) >= _native.Checkpoint.text.size:
        raise errors.InvalidError("the checkpoint's text is too long: store it unchanged")
    return _native.Checkpoint(integer(whole(checkpoint[0], "an offset")), encoded)


def take_checkpoint(
    topic: str, partition: int, unseen: int, long_call: Callable[..., None]
) -> Checkpoint:
    """`unseen` is a batch of this partition that the program has not received yet, or 0."""
    found = _native.Checkpoint()
    if unseen:
        call(lib.krc_checkpoint_before, unseen, found)
    else:
        long_call(lib.krc_checkpoint, text(topic), integer(partition, 32), found)
    return Checkpoint(found.next_offset, found.text.decode())
