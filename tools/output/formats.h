/*
 * A row for each format of files, in the order of enum krc_replay_format.  A NAME is a value of
 * --format, and output/encoders/NAME.c defines krc_NAME_encoder.
 */
#ifndef KRC_OUTPUT_FORMATS_H
#define KRC_OUTPUT_FORMATS_H

#define KRC_FORMATS(ROW) ROW(jsonl) ROW(raw) ROW(segment) ROW(parquet)

#endif
