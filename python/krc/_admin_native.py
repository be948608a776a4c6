"""krc-admin.h for ctypes.  tests/unit/python/test_header.py lets a C compiler compare the two.

Rows belong to the library, and may be larger than declared here: they are only read through the
pointers that it returns.
"""
from ctypes import (CFUNCTYPE, POINTER, Structure, c_bool, c_char_p, c_int, c_int16, c_int32,
                    c_int64, c_size_t, c_uint8)
from typing import Any

from . import _native
from ._native import ERROR, Error, Finding, LogOffsets, P, fields

ALL_PARTITIONS = -1
TEXT_CSV, TEXT_CSV_ONE_GROUP, TEXT_JSON = range(3)
TO_EARLIEST, TO_LATEST, TO_TIME, TO_OFFSET, TO_SHIFTED, TO_CURRENT = range(6)


class Uuid(Structure):
    _fields_ = [("bytes", c_uint8 * 16)]


class Owned(Structure):
    _fields_ = [("topic", c_char_p), ("partition", c_int32)]


class Member(Structure):
    _fields_ = [*fields(c_char_p, "id client_id host instance_id"), ("owned", POINTER(Owned)),
                ("owned_count", c_size_t)]


class Group(Structure):
    _fields_ = [*fields(c_char_p, "id type state assignor"), ("coordinator", c_int32),
                ("members", P), ("member_count", c_size_t), ("error", Error)]


class Committed(Structure):
    _fields_ = [*fields(c_char_p, "group topic"), *fields(c_int32, "partition leader_epoch"),
                ("offset", c_int64), ("metadata", c_char_p), ("history", c_int32),
                ("commit_time_ms", c_int64), ("topic_id", Uuid), ("is_pending", c_bool),
                ("pending_offset", c_int64), ("range", c_int), ("nearest_offset", c_int64),
                *fields(c_bool, "lacks_group is_fetched"), ("member_count", c_size_t)]


class Lag(Structure):
    _fields_ = [("topic", c_char_p), ("partition", c_int32), ("group", c_char_p),
                ("topic_id", Uuid), ("committed", c_int64), ("log", LogOffsets), ("range", c_int),
                *fields(c_int64, "offsets records undecided"),
                *fields(c_bool, "is_upper_bound has_empty_tail is_recreated"), ("error", Error)]


class Migration(Structure):
    _fields_ = [
        *fields(c_char_p, "topic to_topic"),
        ("partition", c_int32),
        ("topic_id", Uuid),
        *fields(c_int64, "committed offset"),
        ("verdict", c_int),
        ("evidence", c_char_p),
        *fields(c_int64, "reprocessed reprocessed_uncommitted missing not_copied extra"),
        *fields(c_bool, "is_incomplete is_partial"),
        ("record_offset", c_int64),
        *fields(c_int, "neighbours_before neighbours_after"),
        *fields(c_bool, "by_neighbours ignores_timestamps"),
        ("json", c_char_p),
        ("error_code", c_int),
        ("group", c_char_p),
        *fields(c_int64, "next_offset passed aborted clean_offset"),
    ]


class Change(Structure):
    _fields_ = [*fields(c_char_p, "group topic"), ("partition", c_int32), ("status", c_int),
                *fields(c_int64, "old_offset new_offset wanted_offset"), ("warning", c_char_p),
                ("migration", POINTER(Migration)), ("skipped", c_int64)]


class Comparison(Structure):
    _fields_ = [*fields(c_char_p, "topic to_topic"), ("partition", c_int32),
                *fields(c_bool, "is_equal is_in_source is_in_target"),
                *fields(c_int64, "equal changed missing before_start not_copied"),
                *fields(c_int64, "changed_keys changed_values changed_headers changed_timestamps"),
                *fields(c_int64, "extra duplicates aborted reordered earlier"),
                *fields(c_int64, "first_difference first_missing first_extra first_changed"),
                *fields(c_int64, "first_not_copied first_extra_in_target undecided"),
                ("doubt", c_char_p), ("error", Error), *fields(c_bool, "is_sound is_behind"),
                *fields(c_int64, "expired overdue compacted different_keys"),
                ("not_excused", c_char_p)]


class TransactionalId(Structure):
    _fields_ = [("name", c_char_p), ("coordinator", c_int32), ("state", c_char_p),
                ("timeout_ms", c_int32), ("start_time_ms", c_int64)]


class Transaction(Structure):
    _fields_ = [("topic", c_char_p), ("partition", c_int32), ("state", c_int),
                ("id", POINTER(TransactionalId)), ("producer_id", c_int64),
                ("producer_epoch", c_int16), ("coordinator_epoch", c_int32),
                *fields(c_int64, "first_offset last_offset marker_offset records"),
                *fields(c_int64, "first_time_ms last_time_ms marker_time_ms"),
                ("blocks_last_stable_offset", c_bool)]


class TransactionSummary(Structure):
    _fields_ = [("topic", c_char_p), ("partition", c_int32),
                *fields(c_int64, "committed aborted open doubtful hanging"),
                *fields(c_int64, "log_start_offset last_stable_offset"),
                *fields(c_int64, "high_watermark log_end_offset"), *fields(c_size_t, "first count"),
                ("error", Error), ("is_denied", c_bool)]


class Translated(Structure):
    _fields_ = [("place", c_char_p), ("migration", POINTER(Migration))]


class Restored(Structure):
    _fields_ = [*fields(c_char_p, "topic to_topic"), ("partition", c_int32),
                *fields(c_int64, "records bytes found restored"), ("transactional_id", c_char_p),
                *fields(c_bool, "creates_topic changes_offsets")]


class ArchiveFile(Structure):
    _fields_ = [*fields(c_char_p, "path name topic"), *fields(c_int32, "partition history"),
                *fields(c_int64, "first_offset last_offset records bytes min_time_ms max_time_ms"),
                ("checksum", c_char_p), ("presence", c_int), ("is_finished", c_bool)]


class RestorePoint(Structure):
    _fields_ = [*fields(c_int64, "id time_ms"), *fields(c_bool, "is_consistent is_damaged"),
                *fields(c_char_p, "reason gone_topics")]


class BackupStatus(Structure):
    _fields_ = [("is_ok", c_bool), ("problem", c_char_p), *fields(c_int64, "point point_ms"),
                ("is_consistent", c_bool),
                *fields(c_int64, "confirmed_ms oldest_point oldest_point_ms topics partitions"),
                *fields(c_int64, "groups files bytes run_begun_ms run_ended_ms"),
                ("is_running", c_bool), ("failure", c_char_p), ("loss", c_char_p),
                ("loss_ms", c_int64), ("checked_ms", c_int64)]


class Pruned(Structure):
    _fields_ = [("topic", c_char_p), *fields(c_int32, "partition history"),
                *fields(c_int64, "files records bytes missing last_offset")]


class Verified(Structure):
    _fields_ = [("topic", c_char_p), *fields(c_int32, "partition history"),
                *fields(c_int64, "files bytes unchecked records"), ("account", _native.Account)]


class Progress(Structure):
    _fields_ = [*fields(c_size_t, "done total"), ("change", POINTER(Change)),
                ("transaction", POINTER(Transaction)), ("restored", POINTER(Restored)),
                ("comparison", POINTER(Comparison)), ("read", POINTER(_native.ReplayProgress))]


OnProgress = CFUNCTYPE(None, P, POINTER(Progress))

OUT = POINTER(P)
FUNCTIONS: dict[str, tuple[Any, ...]] = {  # the result, then the parameters
    "krc_admin_open": (c_int, OUT, P, ERROR),
    "krc_admin_close": (None, P),
    "krc_options_new": (P,),
    "krc_options_free": (None, P),
    "krc_options_set": (c_int, P, c_char_p, c_char_p, ERROR),
    "krc_options_select": (c_int, P, c_char_p, c_int32, ERROR),
    "krc_options_set_label": (c_int, P, c_char_p, c_char_p, ERROR),
    "krc_options_set_progress": (None, P, OnProgress, P),
    "krc_group_at": (POINTER(Group), P, c_size_t),
    "krc_group_list_free": (None, P),
    "krc_group_member": (POINTER(Member), POINTER(Group), c_size_t),
    "krc_admin_describe_groups": (c_int, P, c_char_p, P, OUT, ERROR),
    "krc_committed_list_new": (P,),
    "krc_committed_at": (POINTER(Committed), P, c_size_t),
    "krc_committed_list_free": (None, P),
    "krc_committed_left_out": (c_char_p, P),
    "krc_committed_put_full": (c_int, P, c_char_p, c_char_p, c_int32, c_int64, c_int32, c_char_p,
                               POINTER(Uuid), ERROR),
    "krc_committed_put_from": (c_int, P, P, c_size_t, ERROR),
    "krc_admin_fetch_offsets": (c_int, P, c_char_p, P, OUT, OUT, ERROR),
    "krc_admin_check_offsets": (c_int, P, P, P, ERROR),
    "krc_admin_may_hide_groups": (c_int, P, ERROR),
    "krc_admin_set_offsets": (c_int, P, P, P, ERROR),
    "krc_admin_delete_offsets": (c_int, P, P, P, ERROR),
    "krc_admin_delete_group": (c_int, P, c_char_p, P, ERROR),
    "krc_committed_from_text": (c_int, OUT, c_char_p, c_size_t, P, ERROR),
    "krc_committed_to_text": (c_int, P, c_int, P, POINTER(c_char_p), ERROR),
    "krc_lag_at": (POINTER(Lag), P, c_size_t),
    "krc_lag_list_free": (None, P),
    "krc_admin_measure_lag": (c_int, P, P, P, OUT, ERROR),
    "krc_plan_at": (POINTER(Change), P, c_size_t),
    "krc_plan_free": (None, P),
    "krc_plan_groups": (P, P),
    "krc_plan_old_offsets": (P, P),
    "krc_plan_is_complete": (c_bool, P),
    "krc_admin_plan_reset": (c_int, P, c_char_p, c_int, c_int64, P, OUT, ERROR),
    "krc_admin_plan_import": (c_int, P, P, P, OUT, ERROR),
    "krc_admin_plan_migration": (c_int, P, P, P, P, OUT, ERROR),
    "krc_admin_plan_undo": (c_int, P, c_char_p, P, OUT, ERROR),
    "krc_admin_read_offsets": (c_int, P, c_char_p, P, OUT, ERROR),
    "krc_translation_at": (POINTER(Translated), P, c_size_t),
    "krc_translation_free": (None, P),
    "krc_translation_has_output": (c_bool, P),
    "krc_translation_is_complete": (c_bool, P),
    "krc_translation_text": (c_char_p, P),
    "krc_admin_translate_file": (c_int, P, P, c_char_p, c_char_p, P, OUT, ERROR),
    "krc_admin_translate_text": (c_int, P, P, c_char_p, c_size_t, P, OUT, ERROR),
    "krc_comparison_at": (POINTER(Comparison), P, c_size_t),
    "krc_comparison_list_free": (None, P),
    "krc_admin_compare": (c_int, P, P, P, OUT, ERROR),
    "krc_admin_apply": (c_int, P, P, P, ERROR),
    "krc_findings_add_plan": (None, P, P),
    "krc_findings_add_translation": (None, P, P),
    "krc_run_backup": (c_int, P, c_char_p, P, ERROR),
    "krc_repair": (c_int, P, c_char_p, P, ERROR),
    "krc_check_backup": (c_int, P, c_char_p, P, OUT, ERROR),
    "krc_backup_status_free": (None, P),
    "krc_restore_at": (POINTER(Restored), P, c_size_t),
    "krc_restore_free": (None, P),
    "krc_restore_is_complete": (c_bool, P),
    "krc_restore_finding_at": (POINTER(Finding), P, c_size_t),
    "krc_restore_change_at": (POINTER(Change), P, c_size_t),
    "krc_admin_plan_restore": (c_int, P, P, OUT, ERROR),
    "krc_admin_restore": (c_int, P, P, P, ERROR),
    "krc_archive_file_at": (POINTER(ArchiveFile), P, c_size_t),
    "krc_archive_file_finding_at": (POINTER(Finding), P, c_size_t),
    "krc_archive_file_list_free": (None, P),
    "krc_restore_point_at": (POINTER(RestorePoint), P, c_size_t),
    "krc_restore_point_list_free": (None, P),
    "krc_restore_point_id": (c_int64, P),
    "krc_restore_point_time_ms": (c_int64, P),
    "krc_pruning_at": (POINTER(Pruned), P, c_size_t),
    "krc_pruning_finding_at": (POINTER(Finding), P, c_size_t),
    "krc_pruning_points": (c_size_t, P),
    "krc_pruning_free": (None, P),
    "krc_prune": (c_int, P, c_char_p, c_int64, P, OUT, ERROR),
    "krc_list_points": (c_int, P, c_char_p, P, OUT, ERROR),
    "krc_list_files": (c_int, P, c_char_p, P, OUT, ERROR),
    "krc_verification_at": (POINTER(Verified), P, c_size_t),
    "krc_verification_finding_at": (POINTER(Finding), P, c_size_t),
    "krc_verification_is_sound": (c_bool, P),
    "krc_verification_free": (None, P),
    "krc_verify_archive": (c_int, P, c_char_p, P, OUT, ERROR),
    "krc_transaction_at": (POINTER(Transaction), P, c_size_t),
    "krc_transaction_list_free": (None, P),
    "krc_transaction_summary_at": (POINTER(TransactionSummary), P, c_size_t),
    "krc_transaction_id_error_at": (ERROR, P, c_size_t),
    "krc_admin_list_transactions": (c_int, P, P, OUT, ERROR),
    "krc_admin_abort_transaction": (c_int, P, c_char_p, c_int32, c_int64, P, ERROR),
}

lib = _native.declare(_native.lib, FUNCTIONS)
