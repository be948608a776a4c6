/*
 * Finds the partitions in "log.dirs", both in brokers' log directories and in archives.  The
 * archive code is reached through a table of functions, so that a program that links libkrc.a gets
 * this code only if it calls krc_use_archives.
 */
#ifndef KRC_CONSUMER_SOURCE_PLACES_H
#define KRC_CONSUMER_SOURCE_PLACES_H

#include "consumer/source/source.h"
#include "kafka/logdir/folder.h"

/* Finds the partitions.  `config` must outlive `places`.  Close `places` even after an error. */
int krc_places_open(struct krc_log_places *places, const krc_config *config,
                    krc_error *error) KRC_MUST_USE;
void krc_places_close(struct krc_log_places *places);

/* Like krc_places_open, for brokers' log directories and for archives without a manifest. */
int krc_places_open_directories(struct krc_log_places *places, const char *const *paths,
                                size_t count, const krc_config *config,
                                krc_error *error) KRC_MUST_USE;

int krc_place_source_new(struct krc_source **source, const struct krc_log_place *place,
                         const krc_config *config, struct krc_codecs *codecs,
                         krc_error *error) KRC_MUST_USE;

/*
 * The entry points of the archive code.  The last three are from archive_source.h, and apply to
 * places whose `provider` is set.
 */
struct krc_archive_ops {
    int (*open)(struct krc_log_places *places, const krc_config *config, krc_error *error);
    void (*close)(struct krc_archive_view *view);
    int (*new_source)(struct krc_source **source, const struct krc_log_place *place,
                      const krc_config *config, struct krc_codecs *codecs, krc_error *error);
    int (*expect)(const struct krc_log_place *place, int64_t start, int64_t until,
                  krc_error *error);
    int (*answer)(const struct krc_log_place *place, struct krc_codecs *codecs,
                  struct krc_offset_query *query, krc_error *error);
};

/* Set when the program is loaded; NULL: the archive code is not linked. */
extern const struct krc_archive_ops *krc_linked_archives;

/* Tells an archive in advance which range will be read. */
KRC_MUST_USE static inline int krc_place_expect(const struct krc_log_place *place, int64_t start,
                                                int64_t until, krc_error *error)
{
    return place->provider != NULL ? krc_linked_archives->expect(place, start, until, error)
                                   : KRC_OK;
}

#endif
