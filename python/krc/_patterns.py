"""The patterns of subscriptions."""

from . import _native
from ._calls import exception_of, text
from ._native import lib


def topic_matches(pattern: str, topic: str) -> bool:
    """Whether a subscription's regular expression selects a topic.  The syntax is PCRE2's."""
    error = _native.Error()
    if (result := lib.krc_topic_matches(text(pattern), text(topic), error)) < 0:
        raise exception_of(error)
    return bool(result)
