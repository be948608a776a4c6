"""The report for stats_cb, with the keys that librdkafka has for a consumer."""

import collections
import functools
import json
import time
from typing import Any

from confluent_kafka import OFFSET_INVALID

from .. import _native
from .._calls import text
from .._lists import monotonic
from .._native import lib
from .._partitions import Place
from ._brokers import UP, Broker, Brokers
from ._group import Group
from ._offsets import Progress

Report = dict[str, Any]


def zeros(names: str) -> Report:
    return dict.fromkeys(names.split(), 0)


# The keys that are constant, because they concern producers or librdkafka's own queues, or because
# krc does not measure them.  docs/reference/confluent.md lists them.
OF_WINDOW = zeros("min max stddev p50 p75 p90 p95 p99 p99_99 outofrange hdrsize")
EMPTY_WINDOW = OF_WINDOW | zeros("avg sum cnt")
OF_CLIENT = zeros("msg_cnt msg_size msg_max msg_size_max simple_cnt txmsgs txmsg_bytes")
OF_BROKER = zeros(
    "outbuf_cnt outbuf_msg_cnt waitresp_msg_cnt txerrs txretries req_timeouts rxerrs rxcorriderrs "
    "rxpartial zbuf_grow buf_grow wakeups"
) | {"int_latency": EMPTY_WINDOW, "outbuf_latency": EMPTY_WINDOW, "req": {}}
OF_TOPIC = {"metadata_age": 0, "batchsize": EMPTY_WINDOW, "batchcnt": EMPTY_WINDOW}
OF_PARTITION = zeros(
    "msgq_cnt msgq_bytes xmit_msgq_cnt xmit_msgq_bytes txmsgs txbytes rx_ver_drops msgs_inflight "
    "next_ack_seq next_err_seq acked_msgid"
) | {"committed_leader_epoch": -1}

BROKER_STATES = "INIT", "CONNECT", "DOWN", "UP"  # by enum krc_broker_state
TRAFFIC = dict(tx="requests", rx="responses", tx_bytes="sent_bytes", rx_bytes="received_bytes")
OFFSETS = {  # librdkafka's name, and krc's metric
    "next_offset": "position",
    "committed_offset": "committed_offset",
    "lo_offset": "log_start_offset",
    "ls_offset": "last_stable_offset",
    "hi_offset": "end_offset",
}


def window(total: int, count: int) -> Report:
    return OF_WINDOW | {"sum": total, "cnt": count, "avg": total // max(count, 1)}


def microseconds_since(moment: float) -> int:
    return int((monotonic() - moment) * 1e6)


class Statistics:
    def __init__(self, group: Group, brokers: Brokers) -> None:
        self.group, self.brokers, self.client = group, brokers, group.client
        self.offsets, self.cluster = group.assignment.offsets, group.assignment.cluster
        self._opened_at = self._state_at = monotonic()
        self._state = "init"
        self._topics_at: dict[str, float] = collections.defaultdict(monotonic)
        self._reported: dict[str, collections.Counter[str]] = {}  # the totals of each broker
        self._ends: dict[Place, int] = {}  # the last end that fetching has reached

    def report(self) -> None:
        """It needs the handle."""
        self.brokers.watch()
        rows = self._partitions()
        brokers, client_id = self.brokers.all.values(), self.client.settings.properties["client.id"]
        has_learned = any(one.id >= 0 for one in brokers)  # then bootstrap servers are left out
        report = OF_CLIENT | {
            "name": f"{client_id}#consumer-1",
            "client_id": client_id,
            "type": "consumer",
            "ts": microseconds_since(0),
            "age": microseconds_since(self._opened_at),
            "time": int(time.time()),
            "replyq": self.client.count_news(),
            "metadata_cache_cnt": len(self.cluster.topics()),
            "brokers": {
                one.name: self._broker(one, rows) for one in brokers if (one.id >= 0) == has_learned
            },
            "topics": self._topics(rows),
            "cgrp": self._membership(),
            "rxmsgs": sum(row["rxmsgs"] for row in rows.values()),
            "rxmsg_bytes": sum(row["rxbytes"] for row in rows.values()),
        }
        report |= {key: sum(one.totals[name] for one in brokers) for key, name in TRAFFIC.items()}
        if on_stats := self.client.settings.on_stats:
            self.client.tell(functools.partial(on_stats, json.dumps(report)))

    def _broker(self, broker: Broker, rows: dict[Place, Report]) -> Report:
        recent = broker.totals - self._reported.get(broker.name, collections.Counter())
        self._reported[broker.name] = broker.totals.copy()
        traffic = {key.replace("_", ""): broker.totals[name] for key, name in TRAFFIC.items()}
        return OF_BROKER | traffic | {
            "name": broker.name,
            "nodeid": broker.id,
            "nodename": broker.address,
            "source": "configured" if broker.id < 0 else "learned",
            "state": BROKER_STATES[broker.last.state],
            "stateage": microseconds_since(broker.changed_at["state"]),
            "txidle": microseconds_since(broker.changed_at["requests"]),
            "rxidle": microseconds_since(broker.changed_at["responses"]),
            "waitresp_cnt": broker.last.in_flight,
            "connects": broker.totals["connects"],
            "disconnects": broker.totals["failures"],
            "rtt": window(1000 * recent["response_ms"], recent["responses"]),
            "throttle": window(recent["throttle_ms"], recent["throttles"]),
            "toppars": {
                f"{topic}-{partition}": {"topic": topic, "partition": partition}
                for (topic, partition), row in rows.items()
                if row["broker"] == broker.id >= 0
            },
        }

    def _membership(self) -> Report:
        states = [one.last.state for one in self.brokers.all.values()]
        if (state := "up" if UP in states or not states else "query-coord") != self._state:
            self._state, self._state_at = state, monotonic()
        count, moment, reason = self.group.last_rebalance
        return {
            "state": state,
            "stateage": microseconds_since(self._state_at) // 1000,
            "join_state": self.group.join_state(),
            "rebalance_age": microseconds_since(moment) // 1000 if count else 0,
            "rebalance_cnt": count,
            "rebalance_reason": reason,
            "assignment_size": len(self.offsets.assigned),
        }

    # ---- Topics and partitions

    def _topics(self, rows: dict[Place, Report]) -> Report:
        topics: Report = {}
        for (topic, partition), row in rows.items():
            if topic not in topics:
                age = microseconds_since(self._topics_at[topic]) // 1000
                topics[topic] = OF_TOPIC | {"topic": topic, "age": age, "partitions": {}}
            topics[topic]["partitions"][partition] = row
        return topics

    def _partitions(self) -> dict[Place, Report]:
        self.offsets.update(self.offsets.assigned)
        metrics: dict[Place, Report] = {place: {} for place in self.offsets.assigned}
        for sample in self.client.stats.samples() if self.client.stats else ():
            if sample.topic is not None and sample.partition is not None:
                name = sample.name.removeprefix("krc_partition_")
                metrics.setdefault((sample.topic, sample.partition), {})[name] = int(sample.value)
        leaders, rows = self.cluster.leaders(), {}
        for place, values in metrics.items():
            row = rows[place] = OF_PARTITION | self._fetching(place, values)
            row |= self._reading(place, row)
            row["leader"], row["leader_epoch"] = leaders.get(place, (-1, -1))
            row["unknown"] = place not in leaders
        return rows

    def _fetching(self, place: Place, metrics: Report) -> Report:
        """The metrics change only in polls, so the newest response overrides them."""
        row = {key: metrics.get(metric, OFFSET_INVALID) for key, metric in OFFSETS.items()}
        fetched = _native.Fetched(broker=-1, next_offset=-1, log_start_offset=-1)
        lib.krc_describe_fetched(self.client.handle, text(place[0]), place[1], fetched)
        newest = {"next_offset": fetched.next_offset, "lo_offset": fetched.log_start_offset}
        returned_to = max(row["next_offset"], -1)
        if (at := self.client.position(place)) is not None:
            newest |= {"ls_offset": at.last_stable_offset}
            newest |= {"hi_offset": max(at.high_watermark, at.log_end_offset)}
            returned_to = max(at.acknowledged, (self.client.progress(place) or [-1])[0])
        row |= {key: offset for key, offset in newest.items() if offset >= 0}
        self.cluster.log_starts[place] = row["lo_offset"]
        return row | {
            "partition": place[1],
            "broker": fetched.broker,
            "fetchq_cnt": max(0, row["next_offset"] - returned_to) if returned_to >= 0 else 0,
            "fetchq_size": fetched.bytes,
            "rxmsgs": metrics.get("delivered_offsets_total", 0),
            "rxbytes": metrics.get("read_bytes_total", 0),
        }

    def _reading(self, place: Place, row: Report) -> Report:
        is_assigned = place in self.offsets.assigned
        progress = self.offsets.assigned.get(place, Progress(OFFSET_INVALID, OFFSET_INVALID))
        committed, (stored, _, epoch) = row["committed_offset"], progress.stored
        end = row["ls_offset" if self.cluster.reads_committed else "hi_offset"]
        if row["next_offset"] == end:
            self._ends[place] = end
        state = "active" if row["next_offset"] >= 0 else "offset-query"
        return {
            "desired": is_assigned,
            "fetch_state": state if is_assigned else "stopped",
            "query_offset": progress.target if progress.target < 0 else OFFSET_INVALID,
            "app_offset": progress.position[0],
            "stored_offset": stored,
            "stored_leader_epoch": -1 if epoch is None else epoch,
            "commited_offset": committed,  # librdkafka has both spellings
            "eof_offset": self._ends.get(place, OFFSET_INVALID),
            "consumer_lag": end - committed if 0 <= committed <= end else -1,
            "consumer_lag_stored": end - stored if 0 <= stored <= end else -1,
            "msgs": row["rxmsgs"],
        }
