"""A configuration of confluent-kafka: what this package does itself, and the rest for libkrc."""

import logging
from collections.abc import Callable, Mapping
from typing import Any

from confluent_kafka import KafkaError

from .._calls import TokenSource, log
from ._errors import failure, unsupported
from ._spelling import FOR_PRODUCERS, name_of, text_of, trace_of

DEFAULTS = {
    "auto.offset.reset": "latest",
    "client.id": "rdkafka",
    "group.protocol": "classic",
    "heartbeat.thread": "true",
}
FIXED = {"commit.manual": "true", "rebalance.sets": "true", "offset.store.ask.group": "true"}
RESETS = {"smallest": "earliest", "beginning": "earliest", "largest": "latest", "end": "latest"}
FLAGS = {"true": True, "t": True, "1": True, "false": False, "f": False, "0": False}


def extensions_of(token: Any) -> dict[str, str]:
    if not isinstance(token, tuple) or not 2 <= len(token) <= 4:
        raise TypeError("expected (token, expiry[, principal[, extensions]])")
    return dict(*token[3:])


class Settings:
    def __init__(self, given: Mapping[str, Any]) -> None:
        merged = {**given.get("default.topic.config", {}), **given, "default.topic.config": None}
        self._rest: dict[str, Any] = {name_of(k): v for k, v in merged.items() if v is not None}
        if not self._rest.get("group.id"):
            raise ValueError("cannot create a consumer: group.id must be set")
        for name in {"config.file", "garbage.collected", *FIXED} & self._rest.keys():
            raise unsupported(f"{name} in this class", "leave it out")
        self.on_error = self._callback("error_cb")
        self.on_commit = self._callback("on_commit")
        self.on_throttle = self._callback("throttle_cb")
        self.on_stats = self._callback("stats_cb")
        self.logger: logging.Logger = self._rest.pop("logger", log)
        for name in "key.deserializer", "value.deserializer":
            if callable(self._rest.get(name)):
                raise unsupported(f"{name} in this class", "use DeserializingConsumer")
        for name in "decode.key", "decode.value":
            if self._rest.get(name, "bytes") != "bytes":
                raise unsupported(f"{name} in this class", "use krc.Consumer to decode messages")
        self.commits = self._flag("enable.auto.commit", True)
        self.stores = self._flag("enable.auto.offset.store", True)
        self.reports_ends = self._flag("enable.partition.eof", False)
        self.commit_interval = self._seconds("auto.commit.interval.ms", 5000)
        self.stats_interval = self._seconds("statistics.interval.ms", 0)
        self.token = self._token_source()
        self.has_folders = bool(self._rest.get("log.dirs"))
        self.has_store = self.has_folders or bool(self._rest.get("offset.store.file"))
        self.is_classic = str(self._rest.get("group.protocol", "classic")).lower() == "classic"
        self.properties = self._properties()
        # Who makes the timed commits: libkrc, of the staged offsets, or else Python's timer.
        has_timer = self.commits and self.commit_interval > 0
        has_thread = self.properties["work.between.polls"].lower() == "true"
        self.stages = has_timer and has_thread and not self.has_store
        self.commits_in_python = has_timer and not self.stages
        # Whether Python commits the starts.  In the other cases libkrc does, or they do not move.
        reset = self.properties["auto.offset.reset"].lower()
        self.keeps_starts = not self.has_folders and (
            reset.startswith("by_duration")
            or (reset == "latest" and not self.stages and not self.has_store)
        )

    def _callback(self, name: str) -> Callable[..., Any] | None:
        function: Callable[..., Any] | None = self._rest.pop(name, None)
        if function is not None and not callable(function):
            reason = f"{name} must be callable"
            is_typed = name != "on_commit"  # as in confluent-kafka
            raise TypeError(reason) if is_typed else failure(KafkaError._INVALID_ARG, reason)
        return function

    def _flag(self, name: str, default: bool) -> bool:
        value = str(self._rest.pop(name, default)).lower()
        if value not in FLAGS:
            raise failure(KafkaError._INVALID_ARG, f'{name} must be true or false, not "{value}"')
        return FLAGS[value]

    def _seconds(self, name: str, default_ms: int) -> float:
        value = text_of(name, self._rest.pop(name, default_ms))
        if not value.isdecimal():
            raise failure(KafkaError._INVALID_ARG, f'{name} must be 0 or greater, not "{value}"')
        return int(value) / 1000

    def _token_source(self) -> TokenSource | None:
        """The first token comes at once, because its extensions are a property for libkrc."""
        if (given := self._callback("oauth_cb")) is None:
            return None
        oauth = given
        argument = self._rest.pop("sasl.oauthbearer.config", None)
        try:
            unused = [oauth(argument)]
            extensions = extensions_of(unused[0])
        except Exception as error:
            reason = f"oauth_cb has failed: {error!r}"
            raise failure(KafkaError.SASL_AUTHENTICATION_FAILED, reason) from error
        if extensions:
            self._rest["sasl.oauthbearer.extensions"] = ",".join(map("=".join, extensions.items()))

        def token() -> tuple[str, float]:
            result = unused.pop() if unused else oauth(argument)
            if extensions_of(result) != extensions:
                raise ValueError("oauth_cb must always return the same extensions")
            return result[0], result[1]

        return token

    def _properties(self) -> dict[str, str]:
        given = {name: text_of(name, value) for name, value in self._rest.items()}
        for name in filter(FOR_PRODUCERS.fullmatch, self._rest):
            self.logger.log(logging.WARNING, "%s is ignored: it is only for producers", name)
            del given[name]
        if reset := given.pop("topic.auto.offset.reset", None):
            given["auto.offset.reset"] = reset
        if trace := trace_of(given.pop("debug", "")):
            given.setdefault("trace", trace)
        properties = DEFAULTS | given | FIXED
        if "auto.offset.reset" not in given:
            properties["auto.offset.reset.start.only"] = "true"
        has_thread = properties["heartbeat.thread"].lower() != "false"
        properties.setdefault("work.between.polls", str(has_thread).lower())
        reset = properties["auto.offset.reset"]
        reset = RESETS.get(reset.lower(), reset)
        if self.has_folders:  # a test adds them to the service's own configuration
            properties.pop("bootstrap.servers", None)
            properties.pop("metadata.broker.list", None)
            reset = "earliest" if reset.lower() == "latest" else reset
        if self.is_classic:
            properties.setdefault("partition.assignment.strategy", "range,roundrobin")
            if (session := properties.get("session.timeout.ms", "")).isdecimal():
                properties.setdefault(
                    "heartbeat.interval.ms", str(min(3000, int(session) // 3 + 1))
                )
        return properties | {"auto.offset.reset": reset}
