/*
 * The property record.drop: the fields, the key and the headers that no result may contain.
 *
 * They are removed from a record's bytes as soon as its conditions and its time field have been applied.
 * So encoders, spools and messages need no rule of their own.
 */
#ifndef KRC_OUTPUT_FIELDS_DROPS_H
#define KRC_OUTPUT_FIELDS_DROPS_H

#include "output/decode/decoder.h"
#include "output/decode/field_path.h"

#define KRC_DROP_FLAG "--drop (record.drop)"

enum { KRC_DROPS_RECORDS_MAX = 64 };

struct krc_drops;

/*
 * Parses the property of the owner's configuration.  `*drops` is NULL if it is not set.  Free it even
 * after an error.  From then on, pass only its results to `decoder` for decoding; that may be NULL.
 */
int krc_drops_new(struct krc_drops **drops, const struct krc_field_decoder_owner *owner,
                  struct krc_field_decoder *decoder, krc_error *error) KRC_MUST_USE;
void krc_drops_free(struct krc_drops *drops);

/*
 * Changes up to KRC_DROPS_RECORDS_MAX records, whose new bytes are in `room` until its next use.  A key or a
 * value that cannot be decoded is withheld, and reported.  Any thread may call it.
 */
int krc_drops_apply(struct krc_drops *drops, const struct krc_topic_partition *place,
                    struct krc_record *records, size_t count, struct krc_buffer *room,
                    krc_error *error) KRC_MUST_USE;

const struct krc_paths *krc_drops_paths(const struct krc_drops *drops);

/* Returns the set of the paths that a text of an earlier run does not have, or an error. */
int krc_drops_added(const struct krc_drops *drops, const char *earlier, uint64_t *added,
                    krc_error *error) KRC_MUST_USE;

/* Returns 1 if the text `now` has all paths of an earlier text, and otherwise 0. */
int krc_drops_extend(const char *now, const char *earlier, krc_error *error) KRC_MUST_USE;

/* ---- Paths that may be misspelt (output/path_check.h) ---------------------------------------- */

/* The set of the paths that still have to be checked.  At first, that is all of them, unless the checks
 * are turned off.  Any thread may call these functions. */
uint64_t krc_drops_unchecked(const struct krc_drops *drops);
void krc_drops_set_checked(struct krc_drops *drops, uint64_t paths);

/* Returns those of them that lead into a key or value which one of the records has, or to a header. */
uint64_t krc_drops_due_for_check(const struct krc_drops *drops, const struct krc_record *records,
                                 size_t count);

/* ---- These accept NULL, which drops nothing -------------------------------------------------- */

/* Asks the registry for what krc_drops_apply will need, once the record's schemas are known.  It fails
 * only if a later call may succeed. */
int krc_drops_prepare(struct krc_drops *drops, const struct krc_topic_partition *place,
                      const struct krc_record *record, krc_error *error) KRC_MUST_USE;

/* Reports how many keys and values were withheld. */
void krc_drops_report(struct krc_drops *drops);

/* Returns whether fields are dropped from the keys or values, so that unreadable ones are withheld. */
bool krc_drops_look_into(const struct krc_drops *drops, enum krc_record_field which);

/* Returns the dropped path that contains the field at `path`, or NULL.  If `member` is not NULL, the
 * question is about that member of the field. */
const struct krc_path *krc_drops_find(const struct krc_drops *drops, const struct krc_path *path,
                                      const struct krc_bytes *member);

/* Fails with KRC_E_INVALID if the path of a column or a directory, in `flag`, is dropped.  What only
 * records can show fails in krc_drops_apply, so the path must live as long. */
int krc_drops_refuse_use(struct krc_drops *drops, const struct krc_path *path, const char *flag,
                         krc_error *error) KRC_MUST_USE;

#endif
