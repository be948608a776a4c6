/*
 * The table of what can happen.  Each row is a kind of finding: its symbol, its name, its severity,
 * the kinds of notes and the types of events that mean it, its cause and its cure.  Scripts test the
 * names, so a name never changes.  krc help and docs/reference/findings.md print this table, and
 * tests/unit/python/test_findings.py provokes each row.
 */
#ifndef KRC_BASE_FINDINGS_TABLE_H
#define KRC_BASE_FINDINGS_TABLE_H

/* clang-format off */
#define KRC_FINDING_TABLE(X, KIND, EVENT) \
    X(NOTE, "note", NOTE, \
      KIND(OTHER) KIND(PROPERTY_IGNORED) KIND(NO_TOPIC_ID) KIND(BEYOND_END) KIND(START_UNCHECKED) \
      KIND(OPEN_TRANSACTION) EVENT(NOTE) EVENT(CAUGHT_UP) EVENT(ASSIGNED) EVENT(REVOKED) EVENT(FENCED), \
      "krc says what it does, or why. The result is still what was asked for.", \
      "No action is needed. -q hides notes.") \
    \
    X(WARNING, "warning", WARNING, \
      KIND(MEMBER_REJECTED) KIND(POLL_LATE) KIND(SESSION_EXPIRED) KIND(COMMIT_FAILED) \
      KIND(NOT_RENEWED) KIND(EVENTS_DROPPED) KIND(SMALL_FILES) KIND(NO_SCHEMAS) KIND(FINDING) \
      KIND(OTHER_START) KIND(PASSED_OVER) KIND(NOT_ATOMIC) KIND(OTHER_CLUSTER) \
      KIND(UNUSABLE_SCHEMA) KIND(SCHEMA_WARNING) KIND(LIKELY_BUG) KIND(NOT_AS_ASKED), \
      "The result may differ from what was asked for, and no more specific finding applies.", \
      "Read the message.") \
    X(STALLED, "stalled", WARNING, \
      KIND(UNREACHABLE) KIND(AUTHENTICATION) KIND(TOPIC_DENIED) KIND(GROUP_DENIED) KIND(STALLED) \
      KIND(BUFFER_FULL) KIND(COMMIT_HELD) KIND(IDLE), \
      "krc cannot make progress, and keeps trying. A broker may be down, a permission may be " \
      "missing, or an open transaction may hold a partition back.", \
      "Remove the cause that the message names. krc then continues automatically.") \
    X(STORE_UPGRADED, "store-upgraded", WARNING, KIND(STORE_UPGRADED), \
      "krc has converted a store to a newer format. The release that created the store can no " \
      "longer open it.", \
      "Upgrade the other programs that use this store.") \
    X(COLUMNS_CHANGED, "columns-changed", WARNING, KIND(COLUMNS_CHANGED), \
      "The schema of a topic has changed, so its new files and its old files have different " \
      "columns.", \
      "Query them with union_by_name in DuckDB, or mergeSchema in Spark.") \
    X(FILE_UNCHECKED, "file-unchecked", WARNING, , \
      "An earlier release wrote the file, and stored no checksum for it.", \
      "No action is needed. New files get checksums.") \
    X(OFFSETS_PURGED, "offsets-purged", WARNING, , \
      "A repartition topic has missing offsets. Kafka Streams deletes the records of such a " \
      "topic as soon as it has processed them.", \
      "No action is needed, so -q hides this warning. If a group still needs those records, krc " \
      "also reports a loss.") \
    X(TARGET_DIFFERS, "target-differs", WARNING, , \
      "A restored topic will differ from the original in its settings or layout, or the target " \
      "limits how safely krc can write it. All records are restored.", \
      "If the difference matters, change the target before you add --execute.") \
    X(GROUP_OFFSET, "group-offset", WARNING, , \
      "A group will continue at another offset than you may expect, or has not yet read records " \
      "that are about to expire.", \
      "Check the group with krc offsets lag. krc offsets reset moves it.") \
    X(FILES_SPARED, "files-spared", WARNING, , \
      "A prune keeps old files, because their topic is compacted, or their age is unknown.", \
      "Check them with krc verify, and back up compacted topics with --full-every. --force " \
      "deletes them, even if they contain the only value of a key.") \
    X(REPAIR_STEP, "repair-step", WARNING, , \
      "A repair has changed a file of a backup, or plans to change it.", \
      "Add --execute to carry out a plan. Delete _krc/damaged/ once you no longer need it.") \
    \
    X(ARCHIVE_UNPROVEN, "archive-unproven", UNPROVEN, KIND(UNPROVEN), \
      "The archive's list of files is stored elsewhere, or does not include all files of the " \
      "archive. So krc cannot tell whether files are missing.", \
      "If the replay had --store, name that file with -X archive.store.file=FILE. Keep different " \
      "archives in different directories.") \
    X(NO_POINT, "no-point", UNPROVEN, , \
      "A backup has saved its records, but could not create a restore point that is proven to " \
      "be consistent.", \
      "Remove the cause that the message names, and run the backup again.") \
    X(RESTORE_UNPROVEN, "restore-unproven", UNPROVEN, , \
      "krc cannot prove that the restored transactions, groups and settings belong to one " \
      "moment. They are consistent if no application wrote or committed during the backup.", \
      "Restore with --point latest. krc points lists the points of a backup.") \
    X(OFFSET_UNPROVEN, "offset-unproven", UNPROVEN, , \
      "krc cannot tell whether a migrated or translated offset skips records that only the copy " \
      "has, or --unread-max has kept it from comparing all unread records. Or the offset may " \
      "belong to another history of an archive.", \
      "Follow the message, or read the evidence of that partition.") \
    X(GAP_UNPROVEN, "gap-unproven", UNPROVEN, KIND(GAP_UNPROVEN), \
      "Offsets are missing in a topic whose cleanup.policy the broker does not report. They " \
      "count as compacted, but a segment that the broker has lost looks the same.", \
      "Grant DescribeConfigs on the topic. If you know whether it is compacted, set log.gaps to " \
      "compacted or lost instead.") \
    X(START_UNPROVEN, "start-unproven", UNPROVEN, KIND(START_UNPROVEN), \
      "Most of a topic's partitions have lost their first records, and begin after the start of a " \
      "time range, or after the time of a reset. krc may not read the topic's retention, so it " \
      "cannot tell whether the deleted records were from that time on.", \
      "Grant DescribeConfigs on the topic. Read the range from an archive, if there is one.") \
    \
    X(OFFSETS_LOST, "offsets-lost", INCOMPLETE, EVENT(LOST), \
      "Records were deleted before krc could read them, usually by retention. A gap also counts " \
      "as lost if the topic is not compacted, or if a backup cannot tell whether it is.", \
      "Read them from an archive or another replica, if there is one. To prevent it, read more " \
      "often or raise the retention. For a compacted topic, " \
      "grant DescribeConfigs. With log.gaps=compacted, krc counts no gap as lost.") \
    X(OFFSETS_SKIPPED, "offsets-skipped", INCOMPLETE, EVENT(SKIPPED), \
      "krc has skipped a corrupt batch, or a transaction whose marker may be in a corrupt batch.", \
      "Read those offsets from another replica.") \
    X(OFFSET_RESET, "offset-reset", INCOMPLETE, EVENT(RESET), \
      "The offset to read is out of range, so krc has continued at another offset.", \
      "Check the range in the message. With --auto-offset-reset none, krc fails instead.") \
    X(HISTORY_CHANGED, "history-changed", INCOMPLETE, EVENT(TRUNCATED) EVENT(RECREATED), \
      "The log was truncated below what krc has read, or the topic was recreated. The same " \
      "offsets now mean other records.", \
      "Check the results that came from the old records. A replay keeps both histories apart.") \
    X(TRANSACTION_MISJUDGED, "transaction-misjudged", INCOMPLETE, EVENT(MISJUDGED), \
      "A transaction's marker contradicts the broker's list of aborted transactions, or was never " \
      "written. So aborted records may be delivered, or committed ones left out.", \
      "Run krc verify on that broker's log directory, and read the range from another replica. If " \
      "no replica has the marker, only the producer's own records tell whether it committed.") \
    X(END_NOT_REACHED, "end-not-reached", INCOMPLETE, KIND(END_INCOMPLETE), \
      "A run has ended without records that it was asked for: a topic is missing, denied or was " \
      "deleted meanwhile, a transaction is stuck, or the broker does not return the last offsets.", \
      "Follow the message, and run the command again. If compaction has removed the last " \
      "offsets, grant DescribeConfigs, or set log.gaps=compacted.") \
    X(LEFT_OUT, "left-out", INCOMPLETE, KIND(LEFT_OUT), \
      "The source contains records that were asked for, but that the result does not have, such " \
      "as another history of a recreated topic.", \
      "Follow the message. It says how to get those records, or how to select only the others.") \
    X(LOG_UNPROVEN, "log-unproven", INCOMPLETE, EVENT(INCOMPLETE), \
      "A broker's checkpoints list records that its directory does not have. The broker has " \
      "lost them, they are on another disk, or the directory was copied while the broker ran.", \
      "Name all disks of the broker with -d, or read the log from another replica.") \
    X(WINDOW_UNPROVEN, "window-unproven", INCOMPLETE, KIND(WINDOW_UNPROVEN), \
      "A time range is not whole: retention or a prune has deleted records that may have " \
      "belonged to it, or a backup has not saved all of it.", \
      "Read the range into a new output from an archive, or after the backup's next run. To " \
      "accept what remains, start at the beginning. For regular exports, continue one replay.") \
    X(NULL_FIELDS, "null-fields", INCOMPLETE, KIND(NULL_ROWS), \
      "A key or value could not be decoded, or a field did not fit its column. The output " \
      "contains the original bytes instead; --columns has empty cells, and --where selects nothing.", \
      "Select the records in which value_error or key_error is set (in JSON lines, valueError or " \
      "keyError). It says what went wrong.") \
    X(VALUES_WRONG, "values-wrong", INCOMPLETE, \
      KIND(FIELDS_DROPPED) KIND(DELIMITER_IN_VALUE) KIND(NO_TIME), \
      "The output does not show some records as they are: their schema is missing some of their " \
      "fields, a raw value contains the delimiter, or --time-field finds no time in them.", \
      "Use the current schema, another format or another path, and write those records to a new " \
      "output.") \
    X(PARTITION_MISSING, "partition-missing", INCOMPLETE, , \
      "A log directory or a backup is missing a partition that its own metadata lists, or " \
      "the -t of a prune or a repair selects nothing.", \
      "Name all disks or archives with -d, or select only the partitions that exist.") \
    X(FILE_MISSING, "file-missing", INCOMPLETE, KIND(FILE_MISSING), \
      "A file that the archive lists is missing or too short.", \
      "Put it back, or run krc repair on a backup. If you have moved it, name that place with a second -d. If you have deleted " \
      "it on purpose, record that with krc prune --missing-only.") \
    X(MANIFEST_OUTDATED, "manifest-outdated", INCOMPLETE, KIND(MANIFEST_OUTDATED), \
      "The archive has files or points that its list of files does not know. It was probably " \
      "copied while a replay wrote to it, or it contains a stray copy of a file.", \
      "Remove a stray copy. Otherwise copy krc.db or _krc/ again from the original. If that is " \
      "gone, run krc repair on a backup.") \
    X(NOT_CONSISTENT, "not-consistent", INCOMPLETE, , \
      "The restore would write only a part of a transaction, or group offsets that do not match " \
      "the records, or its restore point is not proven to be consistent. Or a standby's topic " \
      "cannot be updated from the backup, or somebody has committed an offset there that may " \
      "skip records.", \
      "Choose a point that krc points lists as consistent. For a standby, do what the message " \
      "says.") \
    X(POINT_DAMAGED, "point-damaged", INCOMPLETE, , \
      "A restore point is missing, or cannot be read.", \
      "Put its file back, or choose another point.") \
    X(RUN_FAILED, "run-failed", INCOMPLETE, , \
      "The last run of a backup has failed, has found a loss, or was killed.", \
      "Remove the cause that the message names, and run krc backup again. If files are damaged " \
      "or missing, run krc repair first.") \
    X(BACKUP_STALE, "backup-stale", INCOMPLETE, , \
      "A backup has no restore point, or no run has confirmed its newest one within --max-age.", \
      "Check that your scheduler still starts krc backup, and that the runs finish.") \
    X(GROUPS_MISSING, "groups-missing", INCOMPLETE, , \
      "The offsets of a group were not saved, restored or moved, or the brokers may have left " \
      "groups out of their list: because a permission is missing, or a coordinator is down.", \
      "Grant Describe on the cluster and the groups, and Read to commit. Stop the group's " \
      "members in the target. Run the command again when all brokers are up.") \
    X(SETTINGS_MISSING, "settings-missing", INCOMPLETE, , \
      "The settings of a topic were not saved, or the target did not accept them.", \
      "Grant DescribeConfigs in the source and AlterConfigs in the target, or set them by hand.") \
    X(TARGET_WEAKER, "target-weaker", INCOMPLETE, , \
      "A restored topic may lose records that the original kept: it gets fewer replicas, or an " \
      "earlier run has begun it with another cleanup policy. Or a standby has deleted records " \
      "that the original still keeps.", \
      "Start all brokers, or change the topic, before you add --execute. To accept fewer " \
      "replicas, name their number with --replication-factor. For a standby, follow the message.") \
    X(POLICY_UNKNOWN, "policy-unknown", INCOMPLETE, , \
      "A prune has spared a topic whose cleanup.policy the archive does not know. If the topic " \
      "is compacted, an old file may contain the only value of a key.", \
      "Name the cluster with -b, so that krc can ask. If you know that the topic is not " \
      "compacted, add --not-compacted.") \
    X(RECORDS_DIFFER, "records-differ", INCOMPLETE, , \
      "A copy or a replica does not have the same records as the original.", \
      "krc compare names the first difference in each partition.") \
    X(OFFSET_UNSAFE, "offset-unsafe", INCOMPLETE, , \
      "A migrated or translated offset is not safe: its record was not found in the copy, or " \
      "the consumer would miss records, get aborted ones, or read the whole copy again. Or a " \
      "rehearsal has left an offset that skips records.", \
      "Follow the message, or read the evidence of that partition. If the copy is behind, let " \
      "the copier catch up, and run the command again.") \
    \
    X(FILE_DAMAGED, "file-damaged", FAILED, , \
      "A checksum is wrong, or a batch, an index or a saved file cannot be read.", \
      "Replace the file from a copy or another replica, or run krc repair on a backup. " \
      "--skip-corrupt reads the rest.") \
    X(TARGET_REFUSES, "target-refuses", FAILED, , \
      "A restore cannot begin, because the target is missing a permission or a partition, " \
      "contains other records, or has settings that would harm the restored ones.", \
      "Change the target as the message says. Nothing was written.") \
    X(ERROR, "error", FAILED, , \
      "The job was not done. The field `code` of the JSON log gives the kind of error.", \
      "Remove the cause that the message names, and run the command again.")
/* clang-format on */

#define KRC_FINDING_SYMBOL(symbol, ...) KRC_FOUND_##symbol,
enum krc_found { KRC_FINDING_TABLE(KRC_FINDING_SYMBOL, , ) KRC_FOUND_KINDS };
#undef KRC_FINDING_SYMBOL

#endif
