"""Watches the traffic with the brokers, for error_cb, throttle_cb and the statistics."""

import collections
import functools

from confluent_kafka import KafkaError, ThrottleEvent

from .. import _native
from .._lists import monotonic
from .._native import lib
from ._client import Client

DOWN, UP = _native.BROKER_DOWN, _native.BROKER_UP
COUNTERS = (
    "connects failures requests responses sent_bytes received_bytes response_ms throttles "
    "throttle_ms"
).split()


class Broker:
    """A broker or a bootstrap server.  Its totals go on if libkrc forgets it for a while."""

    def __init__(self, address: str, node_id: int) -> None:
        self.address, self.id = address, node_id
        self.name = f"{address}/{'bootstrap' if node_id < 0 else node_id}"
        self.last = _native.BrokerTraffic()
        self.totals: collections.Counter[str] = collections.Counter()
        self.changed_at = dict.fromkeys(["state", *COUNTERS], monotonic())
        self.is_throttled = False

    def update(self, now: _native.BrokerTraffic) -> dict[str, int]:
        """Returns how much each counter has grown."""
        growth = {name: getattr(now, name) - getattr(self.last, name) for name in COUNTERS}
        if min(growth.values()) < 0:
            growth = {name: getattr(now, name) for name in COUNTERS}
        changes = growth | {"state": now.state != self.last.state}
        self.changed_at |= dict.fromkeys(filter(changes.get, changes), monotonic())
        self.totals.update(growth)
        self.last = now
        return growth


class Brokers:
    def __init__(self, client: Client) -> None:
        self.client = client
        self.all: dict[tuple[str, int], Broker] = {}

    def _list(self) -> dict[tuple[str, int], _native.BrokerTraffic]:
        handle, entries = self.client.handle, (_native.BrokerTraffic * len(self.all))()
        while (count := lib.krc_list_traffic(handle, entries, len(entries))) > len(entries):
            entries = (_native.BrokerTraffic * count)()
        return {(one.address.decode(errors="replace"), one.id): one for one in entries[:count]}

    def watch(self) -> None:
        """It needs the handle."""
        listed, reasons = self._list(), []
        self.all |= {key: Broker(*key) for key in listed if key not in self.all}
        for key, broker in self.all.items():
            growth = broker.update(listed.get(key, _native.BrokerTraffic(state=DOWN)))
            self._report_throttling(broker, growth)
            if growth["failures"] and broker.last.state == DOWN:
                reasons.append(f"{broker.name}: {broker.last.error.decode(errors='replace')}")
                self.client.tell(KafkaError(KafkaError._TRANSPORT, reasons[-1]))
        if reasons and are_all_down([*listed.values()]):
            self.client.tell(KafkaError(KafkaError._ALL_BROKERS_DOWN, "; ".join(reasons)))

    def _report_throttling(self, broker: Broker, growth: dict[str, int]) -> None:
        """As in librdkafka, a time of 0 says that the throttling has ended."""
        on_throttle = self.client.settings.on_throttle
        if on_throttle and growth["responses"] and (growth["throttles"] or broker.is_throttled):
            broker.is_throttled = growth["throttles"] > 0
            seconds = growth["throttle_ms"] / max(growth["throttles"], 1) / 1000
            event = ThrottleEvent(broker.address, broker.id, seconds)
            self.client.tell(functools.partial(on_throttle, event))


def are_all_down(listed: list[_native.BrokerTraffic]) -> bool:
    """Many programs exit then.  So a broker that krc has not tried yet does not count as down."""
    needed = [one for one in listed if one.id >= 0] or listed
    return all(one.state == DOWN for one in needed) and all(one.state != UP for one in listed)
