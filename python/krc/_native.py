"""krc.h and krc-bindings.h for ctypes.  tests/unit/python/test_header.py compares them."""
import ctypes
import importlib
import os
import sys
from ctypes import (CFUNCTYPE, POINTER, Structure, c_bool, c_char, c_char_p, c_int, c_int32,
                    c_int64, c_size_t, c_void_p)
from typing import Any


def fields(kind: Any, names: str) -> list[tuple[str, Any]]:
    return [(name, kind) for name in names.split()]


class Error(Structure):
    _fields_ = [("code", c_int), ("partition", c_int32), *fields(c_int64, "offset file_position"),
                ("topic", c_char * 256), ("message", c_char * 1024), ("kind", c_int)]


class Bytes(Structure):
    _fields_ = [("data", c_void_p), ("len", c_size_t)]


class Account(Structure):
    _fields_ = fields(c_int64, "from to delivered aborted control absent lost skipped")


class Partition(Structure):
    _fields_ = [("topic", c_char_p), ("partition", c_int32), ("topic_id", c_char * 16),
                ("path", c_char_p), ("high_watermark", c_int64), ("is_internal", c_bool),
                *fields(c_int32, "leader leader_epoch"),
                *fields(c_void_p, "replicas in_sync offline"),
                *fields(c_int32, "replica_count in_sync_count offline_count"),
                ("eligible", c_void_p), ("eligible_count", c_int32)]


class LogOffsets(Structure):
    _fields_ = fields(c_int64, "log_start_offset last_stable_offset high_watermark log_end_offset")


class BatchInfo(Structure):
    _fields_ = [("topic", c_char_p), *fields(c_int32, "partition leader_epoch"),
                *fields(c_int64, "base_offset next_offset"), ("records", c_int32),
                ("timestamp_type", c_int)]


class RecordSpans(Structure):
    _fields_ = fields(c_int64, "offset timestamp_ms") + fields(c_int64 * 2, "key value headers")


class Position(Structure):
    _fields_ = [*fields(c_int64, "position acknowledged committed last_stable_offset"),
                *fields(c_int64, "high_watermark log_end_offset lag"), ("leader_epoch", c_int32),
                ("undecided", c_int64), *fields(Account, "read account")]


class Checkpoint(Structure):
    _fields_ = [("next_offset", c_int64), ("text", c_char * 1024)]


class Event(Structure):
    _fields_ = [("type", c_int), ("topic", c_char_p), ("partition", c_int32),
                *fields(c_int64, "from to"), ("account", Account), ("message", c_char * 512),
                ("kind", c_int), ("file", c_char_p)]


class ReplayPartition(Structure):
    _fields_ = [("topic", c_char_p), ("partition", c_int32), *fields(c_int64, "start until")]


class ReplayRange(Structure):
    _fields_ = [("start_kind", c_int), *fields(c_int64, "start until"),
                *fields(c_bool, "is_start_relative is_until_relative")]


class ReplayProgress(Structure):
    _fields_ = fields(c_int64, "records bytes offsets total_offsets")


class ReplayResult(Structure):
    _fields_ = [("topic", c_char_p), *fields(c_int32, "partition history"), ("account", Account),
                *fields(c_int64, "undecided filtered"), ("was_loss_reported", c_bool)]


class Sample(Structure):
    _fields_ = [*fields(c_char_p, "name topic"), ("partition", c_int32), ("value", ctypes.c_double)]


class GroupMetadata(Structure):
    _fields_ = [*fields(c_char_p, "group_id member_id group_instance_id"), ("generation_id", c_int32)]


class ExactOffset(Structure):
    _fields_ = [("topic", c_char_p), ("partition", c_int32), ("offset", c_int64),
                ("metadata", c_char_p), ("sends_nul", c_bool)]


class CommittedQuery(Structure):
    _fields_ = [("topic", c_char_p), *fields(c_int32, "partition leader_epoch"), ("offset", c_int64),
                ("metadata", c_char_p)]


class StagedCommit(Structure):
    _fields_ = [("error", POINTER(Error)), ("offsets", POINTER(CommittedQuery)), ("count", c_size_t)]


class OffsetQuery(Structure):
    _fields_ = [("topic", c_char_p), ("partition", c_int32), ("kind", c_int),
                *fields(c_int64, "timestamp_ms offset"), ("error", Error)]


class Broker(Structure):
    _fields_ = [("id", c_int32), ("host", c_char_p), ("port", c_int32), ("rack", c_char_p)]


class BrokerTraffic(Structure):
    _fields_ = [("id", c_int32), ("state", c_int), ("address", c_char * 272), ("error", c_char * 400),
                *fields(c_int64, "connects failures requests responses in_flight"),
                *fields(c_int64, "sent_bytes received_bytes response_ms throttles throttle_ms")]


class Fetched(Structure):
    _fields_ = [("broker", c_int32), *fields(c_int64, "next_offset bytes log_start_offset")]


class AssignmentEntry(Structure):
    _fields_ = [("topic", c_char_p), ("partition", c_int32), *fields(c_bool, "is_paused is_revoked")]


class Finding(Structure):
    _fields_ = [("name", c_char_p), ("severity", c_int), *fields(c_char_p, "message topic"),
                ("partition", c_int32), *fields(c_int64, "from to"), *fields(c_char_p, "file group"),
                *fields(c_void_p, "event error"), ("kind", c_int)]


TakeRange = CFUNCTYPE(None, c_void_p, POINTER(ReplayPartition))
OnToken = CFUNCTYPE(c_bool, c_void_p, c_void_p, c_size_t, POINTER(c_int64))
OnEvent = CFUNCTYPE(None, c_void_p, POINTER(Event))


class ReplayOptions(Structure):
    _fields_ = [("to", c_char_p), *fields(c_int, "format compression compression_level"),
                ("base64", c_bool), ("delimiter", Bytes), ("rotate_bytes", c_int64),
                *fields(c_int, "rotate_hours jobs"), ("max_records", c_int64),
                *fields(c_bool, "new_history follow"), ("follow_until", c_int64),
                ("partitions", POINTER(ReplayPartition)), ("partition_count", c_size_t),
                *fields(c_bool, "join recover"), ("topics", POINTER(c_char_p)),
                ("topic_count", c_size_t), ("stop", CFUNCTYPE(c_bool, c_void_p)),
                ("wants", CFUNCTYPE(c_bool, c_void_p, POINTER(Partition))), ("arg", c_void_p),
                ("progress", CFUNCTYPE(None, c_void_p, POINTER(ReplayProgress))),
                ("event", OnEvent), ("result", CFUNCTYPE(None, c_void_p, POINTER(ReplayResult))),
                ("failure", CFUNCTYPE(None, c_void_p, POINTER(Error)))]


START_DEFAULT, START_EARLIEST, START_LATEST, START_OFFSET = range(4)
START_TIME = 6
NOT_ASKED = -4
STAGE_EXACTLY, STAGE_PAST_MARKERS = range(2)
BROKER_UNUSED, BROKER_CONNECTING, BROKER_DOWN, BROKER_UP = range(4)
LOG_START_OFFSET, LAST_STABLE_OFFSET, HIGH_WATERMARK, LOG_END_OFFSET, OFFSET_FOR_TIME = range(5)

P, ERROR = c_void_p, POINTER(Error)
PARTITION = (P, c_char_p, c_int32)
FUNCTIONS: dict[str, tuple[Any, ...]] = {  # the result, then the parameters
    "krc_version": (c_char_p,),
    "krc_error_level": (c_int, ERROR),
    "krc_event_level": (c_int, POINTER(Event)),
    "krc_config_new": (P,),
    "krc_config_free": (None, P),
    "krc_config_set": (c_int, P, c_char_p, c_char_p, ERROR),
    "krc_config_get": (c_char_p, P, c_char_p),
    "krc_config_load": (c_int, P, c_char_p, P, P, ERROR),
    "krc_config_skips_existing": (c_bool, P),
    "krc_config_warning": (c_bool, P, c_char_p, c_size_t),
    "krc_config_set_interrupt": (None, P, P, P),
    "krc_config_set_note": (None, P, OnEvent, P),
    "krc_config_set_trace": (None, P, P, P),
    "krc_config_set_token": (None, P, OnToken, P),
    "krc_config_set_stats": (None, P, P),
    "krc_config_set_findings": (None, P, P),
    "krc_findings_new": (P,),
    "krc_findings_free": (None, P),
    "krc_findings_add_event": (None, P, POINTER(Event)),
    "krc_findings_add_error": (None, P, ERROR),
    "krc_finding_at": (POINTER(Finding), P, c_size_t),
    "krc_findings_count_of": (c_int64, P, c_char_p),
    "krc_findings_verdict": (c_int, P, c_bool),
    "krc_stats_set_findings": (None, P, P),
    "krc_stats_new": (P,),
    "krc_stats_free": (None, P),
    "krc_stats_set_saved": (c_int, *PARTITION, c_int64, ERROR),
    "krc_stats_count_bad_record": (None, P),
    "krc_stats_count_commit": (None, P, c_bool),
    "krc_stats_read": (c_size_t, P, POINTER(Sample), c_size_t),
    "krc_stats_text": (c_size_t, P, c_int, c_char_p, c_char_p, c_size_t),
    "krc_open": (c_int, POINTER(P), P, ERROR),
    "krc_close": (None, P),
    "krc_wakeup": (None, P),
    "krc_stop": (None, P),
    "krc_load_topics": (c_int, P, POINTER(c_char_p), c_size_t, ERROR),
    "krc_source_partition": (c_bool, P, c_size_t, POINTER(Partition)),
    "krc_source_broker": (c_bool, P, c_size_t, POINTER(Broker)),
    "krc_cluster_name": (c_char_p, P),
    "krc_list_traffic": (c_size_t, P, POINTER(BrokerTraffic), c_size_t),
    "krc_describe_fetched": (c_bool, *PARTITION, POINTER(Fetched)),
    "krc_begin_staging": (c_int, P, c_int, c_int, ERROR),
    "krc_next_staged_commit": (c_bool, P, POINTER(StagedCommit)),
    "krc_swap_timeout": (c_int, P, c_int),
    "krc_list_ranges": (c_int, P, POINTER(c_char_p), c_size_t, POINTER(ReplayRange), TakeRange, P,
                        ERROR),
    "krc_list_offsets": (c_int, P, POINTER(OffsetQuery), c_size_t, ERROR),
    "krc_log_offsets": (c_int, *PARTITION, POINTER(LogOffsets), ERROR),
    "krc_offset_for_time": (c_int, *PARTITION, c_int64, POINTER(c_int64), ERROR),
    "krc_assign": (c_int, *PARTITION, c_int64, c_int64, ERROR),
    "krc_subscribe": (c_int, P, c_char_p, c_int64, c_int64, ERROR),
    "krc_join": (c_int, P, POINTER(c_char_p), c_size_t, ERROR),
    "krc_set_topics": (c_int, P, POINTER(c_char_p), c_size_t, ERROR),
    "krc_group_metadata": (c_int, P, POINTER(GroupMetadata), ERROR),
    "krc_list_assignment": (c_size_t, P, POINTER(AssignmentEntry), c_size_t),
    "krc_list_rebalance": (c_size_t, P, POINTER(AssignmentEntry), c_size_t),
    "krc_join_alone": (c_int, P, POINTER(c_char_p), c_size_t, ERROR),
    "krc_unsubscribe": (c_int, P, ERROR),
    "krc_is_member": (c_bool, P),
    "krc_keep_alive": (c_int, P, ERROR),
    "krc_poll_events": (c_int, P),
    "krc_leave": (c_int, P, ERROR),
    "krc_unassign": (c_int, *PARTITION),
    "krc_seek": (c_int, *PARTITION, c_int64, ERROR),
    "krc_pause": (c_int, *PARTITION),
    "krc_resume": (c_int, *PARTITION),
    "krc_descriptor": (c_int, P, POINTER(c_int)),
    "krc_ended": (c_bool, P),
    "krc_is_ending": (c_bool, P),
    "krc_topic_matches": (c_int, c_char_p, c_char_p, ERROR),
    "krc_last_error": (ERROR, P),
    "krc_batch_info": (None, P, POINTER(BatchInfo)),
    "krc_retry": (None, P),
    "krc_ack_checked": (c_int, *PARTITION, c_int64, c_char_p, c_int32, ERROR),
    "krc_set_commit_offset": (c_int, *PARTITION, c_int64, ERROR),
    "krc_ack_batch": (c_int, P, c_int64, ERROR),
    "krc_commit_exactly": (c_int, P, POINTER(ExactOffset), c_size_t, ERROR),
    "krc_commit_exactly_async": (c_int, P, POINTER(ExactOffset), c_size_t, P, P, ERROR),
    "krc_list_committed": (c_int, P, POINTER(CommittedQuery), c_size_t, ERROR),
    "krc_locate": (c_int, *PARTITION, POINTER(c_int64), ERROR),
    "krc_checkpoint": (c_int, *PARTITION, POINTER(Checkpoint), ERROR),
    "krc_checkpoint_before": (c_int, P, POINTER(Checkpoint), ERROR),
    "krc_seek_checkpoint": (c_int, *PARTITION, POINTER(Checkpoint), ERROR),
    "krc_set_max_poll_records": (None, P, c_int32),
    "krc_commit": (c_int, P, ERROR),
    "krc_position": (c_int, *PARTITION, POINTER(Position)),
    "krc_event_next": (c_int, P, POINTER(Event)),
    "krc_check_archives": (c_int, P, POINTER(c_char_p), c_size_t, ERROR),
    "krc_decoder_new": (c_int, POINTER(P), P, ERROR),
    "krc_decoder_free": (None, P),
    "krc_arrow_new": (c_int, POINTER(P), P, ERROR),
    "krc_arrow_free": (None, P),
    "krc_arrow_report": (None, P),
    "krc_arrow_needs_preview": (c_bool, P),
    "krc_arrow_preview": (c_int, P, POINTER(BatchInfo), P, P, ERROR),
    "krc_arrow_add": (c_int, P, POINTER(BatchInfo), P, P, ERROR),
    "krc_arrow_fill": (c_int, P, P, c_int, ERROR),
    "krc_arrow_schema": (c_int, P, P, ERROR),
    "krc_arrow_take": (c_int, P, P, ERROR),
    "krc_replay_topics": (c_int, P, POINTER(ReplayOptions), POINTER(ReplayRange), ERROR),
}


def share_sqlite() -> None:
    """Makes libkrc use Python's SQLite instead of the wheel's, if that is possible: two copies in
    one process release each other's locks on a file."""
    try:
        file = importlib.import_module("_sqlite3").__file__
        if ctypes.CDLL(file).sqlite3_libversion_number() >= 3_037_000:
            ctypes.CDLL(file, ctypes.RTLD_GLOBAL)
    except (ImportError, AttributeError):
        pass  # Python has no SQLite, or hides it: docs/consume/python.md has the consequence


def declare(library: ctypes.CDLL, functions: dict[str, tuple[Any, ...]]) -> ctypes.CDLL:
    for name, (result, *parameters) in functions.items():
        function = getattr(library, name)
        function.restype, function.argtypes = result, parameters
    return library


def load() -> ctypes.CDLL:
    if "t" in sys.abiflags:  # the extension module has the stable ABI, and relies on the GIL
        raise ImportError("krc does not support free-threaded Python: use a build with the GIL")
    share_sqlite()
    return declare(ctypes.CDLL(os.path.join(os.path.dirname(__file__), "libkrc.so.1")), FUNCTIONS)


lib = load()
