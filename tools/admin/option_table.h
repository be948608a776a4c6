/*
 * The options of the calls of krc-admin.h.  Their constants, their checks and
 * docs/reference/options.md come from this table.  The comment of each call says what an option
 * means for it.
 *
 * A row is X(CONSTANT, NAME, TYPE, CALLS, ...), followed by fields of struct krc_option_row.  CALLS
 * lists the calls that accept the option, by the names that they pass to krc_options_check.  An
 * option of the type BY_SETTER has a function of its own, and its NAME is only for messages.
 */
#ifndef KRC_ADMIN_OPTION_TABLE_H
#define KRC_ADMIN_OPTION_TABLE_H

/* clang-format off */
#define KRC_ADMIN_OPTIONS(X) \
    X(GROUP, "group", TEXT, "krc_admin_read_offsets, krc_committed_from_text") \
    X(PARTIAL, "partial", SWITCH, "krc_admin_describe_groups, krc_admin_fetch_offsets") \
    X(PRINTABLE, "printable", SWITCH, "krc_committed_to_text") \
    X(EXACT, "exact", SWITCH, "krc_admin_measure_lag") \
    X(READ_MAX, "read-max", NUMBER, "krc_admin_measure_lag", .least = 1, .most = INT64_MAX) \
    X(RESET, "reset", SWITCH, "krc_admin_plan_import, krc_admin_plan_reset") \
    X(REWIND_ONLY, "rewind-only", SWITCH, "krc_admin_plan_import, krc_admin_plan_reset") \
    X(TO_GROUP, "to-group", TEXT, "krc_admin_plan_migration") \
    X(MAP_TOPIC, "map-topic", REPEATABLE, \
      "krc_admin_compare, krc_admin_plan_migration, krc_admin_plan_restore, a translation", \
      .check = check_pair) \
    X(TOPIC_PREFIX, "topic-prefix", TEXT, \
      "krc_admin_compare, krc_admin_plan_migration, krc_admin_plan_restore, a translation", \
      .check = check_prefix) \
    X(FORCE, "force", SWITCH, \
      "krc_admin_plan_migration, krc_admin_plan_restore, krc_admin_plan_undo, krc_prune") \
    X(SKIP_ACTIVE, "skip-active", SWITCH, "krc_admin_plan_migration") \
    X(DROP_METADATA, "drop-metadata", SWITCH, "krc_admin_plan_migration, krc_admin_plan_restore") \
    X(ONLY_GROUP, "only-group", REPEATABLE, "krc_admin_plan_undo") \
    X(REPORT, "report", TEXT, "krc_admin_plan_migration") \
    X(SAME_OFFSETS, "same-offsets", SWITCH, "krc_admin_plan_migration, a translation") \
    X(COUNT_RECORDS, "count-records", SWITCH, "krc_admin_plan_migration, a translation") \
    X(ALLOW_BEYOND_END, "allow-beyond-end", SWITCH, "a translation") \
    X(NO_JSON, "no-json", SWITCH, "krc_admin_plan_migration, a translation") \
    X(IGNORE_TIMESTAMPS, "ignore-timestamps", SWITCH, \
      "krc_admin_compare, krc_admin_plan_migration, a translation") \
    X(IGNORE_HEADER, "ignore-header", REPEATABLE, \
      "krc_admin_compare, krc_admin_plan_migration, a translation") \
    X(IGNORE_HEADERS, "ignore-headers", SWITCH, \
      "krc_admin_compare, krc_admin_plan_migration, a translation") \
    X(ALLOW_CLEANUP, "allow-cleanup", SWITCH, "krc_admin_compare") \
    X(WINDOW_MS, "window-ms", NUMBER, \
      "krc_admin_plan_migration, a translation", .most = INT64_MAX, .default_value = 120000) \
    X(UNREAD_MAX, "unread-max", NUMBER, \
      "krc_admin_plan_migration, a translation", .least = 1, .most = INT32_MAX) \
    X(COORDINATORS, "coordinators", TEXT, "krc_admin_list_transactions") \
    X(DRY_RUN, "dry-run", SWITCH, "krc_admin_abort_transaction, krc_prune, krc_repair") \
    X(INCLUDE_OPEN, "include-open", SWITCH, "krc_admin_abort_transaction") \
    X(LOG_DIR, "log-dir", REPEATABLE, "krc_admin_plan_restore, krc_verify_archive") \
    X(JSONL, "jsonl", REPEATABLE, "krc_admin_plan_restore") \
    X(BASE64, "base64", SWITCH, "krc_admin_plan_restore") \
    X(START, "start", NUMBER, \
      "krc_admin_plan_restore", .most = INT64_MAX / 2, .default_value = -1) \
    X(START_MS, "start-ms", NUMBER, \
      "krc_admin_plan_restore", .most = INT64_MAX / 2, .default_value = -1) \
    X(UNTIL, "until", NUMBER, \
      "krc_admin_plan_restore", .most = INT64_MAX / 2, .default_value = -1) \
    X(UNTIL_MS, "until-ms", NUMBER, \
      "krc_admin_plan_restore", .most = INT64_MAX / 2, .default_value = -1) \
    X(UNTIL_HWM, "until-hwm", SWITCH, "krc_admin_plan_restore") \
    X(STORE, "store", TEXT, "krc_admin_plan_restore") \
    X(STANDBY, "standby", SWITCH, "krc_admin_plan_restore") \
    X(TRANSACTIONAL_ID_PREFIX, "transactional-id-prefix", TEXT, "krc_admin_plan_restore") \
    X(NO_TRANSACTIONS, "no-transactions", SWITCH, "krc_admin_plan_restore") \
    X(NO_GROUPS, "no-groups", SWITCH, "krc_admin_plan_restore") \
    X(ALLOW_MEMBERS, "allow-members", SWITCH, "krc_admin_plan_restore") \
    X(AS_IT_WAS, "as-it-was", SWITCH, "krc_admin_plan_restore") \
    X(SAVED_RETENTION, "saved-retention", SWITCH, "krc_admin_plan_restore") \
    X(REPLICATION_FACTOR, "replication-factor", NUMBER, \
      "krc_admin_plan_restore", .least = -1, .most = INT16_MAX, .check = check_replication_factor) \
    X(STAY_CONNECTED, "stay-connected", SWITCH, "krc_admin_plan_restore") \
    X(HISTORY, "history", NUMBER, "krc_admin_plan_restore", .least = 1, .most = INT32_MAX) \
    X(POINT, "point", TEXT, "krc_admin_plan_restore", .check = check_point) \
    X(MISSING_ONLY, "missing-only", SWITCH, "krc_prune") \
    X(SHIPPED, "shipped", SWITCH, "krc_list_files") \
    X(TOPIC, "topic", REPEATABLE, "krc_run_backup") \
    X(EXCLUDE, "exclude", REPEATABLE, "krc_admin_plan_restore, krc_run_backup") \
    X(COMPRESS, "compress", TEXT, "krc_run_backup", .check = check_compression) \
    X(KEEP_MS, "keep-ms", NUMBER, "krc_prune, krc_run_backup", .least = 1, .most = INT64_MAX / 2) \
    X(FULL_EVERY_MS, "full-every-ms", NUMBER, "krc_run_backup", .least = 1, .most = INT64_MAX / 2) \
    X(JOBS, "jobs", NUMBER, "krc_run_backup, krc_verify_archive", .least = KRC_AUTO_JOBS, .most = 1024, \
      .default_value = 1) \
    X(FOLLOW, "follow", SWITCH, "krc_run_backup") \
    X(JOIN, "join", SWITCH, "krc_run_backup") \
    X(MAX_AGE_MS, "max-age-ms", NUMBER, "krc_check_backup", .least = 1, .most = INT64_MAX / 2) \
    X(IGNORE_POINTS, "ignore-points", SWITCH, "krc_prune") \
    X(NOT_COMPACTED, "not-compacted", SWITCH, "krc_prune") \
    X(SAVE_RESULT, "save-result", SWITCH, "krc_verify_archive") \
    X(SELECTION, "a selection of partitions", BY_SETTER, \
      "krc_admin_compare, krc_admin_fetch_offsets, krc_admin_list_transactions, " \
      "krc_admin_plan_reset, krc_admin_plan_restore, krc_check_backup, krc_list_files, " \
      "krc_list_points, krc_prune, krc_repair, krc_verify_archive, a translation") \
    X(PROGRESS, "a progress function", BY_SETTER, \
      "krc_admin_compare, krc_admin_list_transactions, krc_admin_plan_migration, " \
      "krc_admin_restore, krc_prune, krc_repair, krc_run_backup, a translation") \
    X(FILTER, "a filter", BY_SETTER, \
      "krc_admin_plan_restore, krc_admin_restore, krc_check_backup, krc_list_files, " \
      "krc_prune, krc_repair, krc_verify_archive")
/* clang-format on */

#endif
