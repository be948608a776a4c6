/*
 * The options that decide what an output contains.  Each is declared by one row, from which come
 * its property (property_list.h), its flag (cmd/common/source.c), its setting in an output
 * (tools/output/settings.c), and the reference.  C and Python set the property.
 *
 * A row is X(PROPERTY, FLAG, VALUE, COMMANDS, HELP, IS_REMEMBERED, ...):
 *
 *     PROPERTY       the name, the type and the default, as in property_list.h
 *     FLAG, VALUE    the flag, and its value in --help; "" for a switch
 *     COMMANDS       "replay", or "read|replay"
 *     IS_REMEMBERED  whether an output stores the value, and refuses a run with another one
 *     ...            fields of struct output_option in tools/output/settings.c, such as the formats
 *                    that can use the option
 *
 * Earlier releases ignore a setting that they do not know, so a new remembered option needs
 * `repeated_in` and `mark`.  Add its row at the end.
 */
#ifndef KRC_CONSUMER_CONFIG_OUTPUT_OPTION_LIST_H
#define KRC_CONSUMER_CONFIG_OUTPUT_OPTION_LIST_H

#include "consumer/config/property_rows.h"

/* clang-format off */
#define KRC_OUTPUT_OPTIONS(X) \
    X(P_KEPT(P_REPLAYS, "partition.by", "LEVEL,...", "none", \
          "Makes a replay sort records into directories (--partition-by). A level is day, hour, " \
          "year, month, or a field's [NAME=]PATH."), \
      "partition-by", "LEVEL,...", "replay", \
      "sort records into directories below DIR/TOPIC/: by their time in UTC, with day " \
      "(dt=2027-01-09), hour or year,month,day[,hour]; and by [NAME=]PATH, as in value.tenant,day", \
      true, .spell = spell_levels) \
    X(P_KEPT(P_REPLAYS, "partition.time.field", "PATH,...", "", \
          "With partition.by, the fields whose time chooses a record's directory, in place of " \
          "the record's timestamp (--time-field). The first one with a time decides."), \
      "time-field", "PATH,...", "replay", \
      "choose the directory of --partition-by by the first of these fields that has a time, " \
      "such as value.after.sold_at,value.source.ts_ms", \
      true, .repeated_in = "rotation", .mark = " by ", .may_replace = krc_time_field_extends) \
    X(P_FLAG(P_TOOLS(P_DECODING), "columns.portable", "false", portable_columns, \
          "Restricts Parquet and Arrow to the types and encodings that all query engines read, " \
          "and gives columns to JSON that has a schema (--portable)."), \
      "portable", "", "replay", \
      "write only types and encodings that Spark, Iceberg, Delta and other engines all read, " \
      "and give columns to JSON that has a schema (--format parquet)", \
      true, .formats = "parquet", .refusal = "is only for Parquet: add --format parquet") \
    X(P_KEPT(P_REPLAYS, "replay.columns", "[NAME=]PATH,...", "", \
          "Makes a replay write flat rows of Parquet or JSON with only these columns (--columns)."), \
      "columns", "[NAME=]PATH,...", "replay", \
      "write flat rows with only these columns; value.* stands for all fields of the value", \
      true, .formats = "jsonl parquet", .refusal = "is only for files of JSON lines or Parquet", \
      .repeated_in = "decode", .mark = " --columns ", .spell = spell_columns) \
    X(P_KEPT(P_TOOLS(P_READING), "record.drop", "PATH,...", "", \
          "Removes these fields, the key or headers from the records of krc read, replays and " \
          "Arrow tables (--drop). A call that would return whole records fails."), \
      "drop", "PATH,...", "read|replay", \
      "keep these fields out of all output, as in value.email,value.users[].phone,key,headers.user", \
      true, .formats = "jsonl raw parquet sqlite", .repeated_in = "delimiter", .mark = " --drop ", \
      .refusal = "cannot change segments, which keep batches whole: use another format", \
      .may_replace = krc_drops_extend)
/* clang-format on */

#endif
