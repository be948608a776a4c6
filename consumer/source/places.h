/*
 * The partitions in "log.dirs": those of brokers' log directories, and those of archives.  The code of
 * archives is reached through a table, so that a program that links libkrc.a has it only if it asks for
 * it (krc_use_archives).
 */
#ifndef KRC_CONSUMER_SOURCE_PLACES_H
#define KRC_CONSUMER_SOURCE_PLACES_H

#include "consumer/source/source.h"
#include "kafka/logdir/folder.h"

/* `config` outlives them.  Close them after an error, too. */
int krc_places_open(struct krc_log_places *places, const krc_config *config,
                    krc_error *error) KRC_MUST_USE;
void krc_places_close(struct krc_log_places *places);

/* The same for paths that are no archives, or none with a manifest. */
int krc_places_open_directories(struct krc_log_places *places, const char *const *paths,
                                size_t count, const krc_config *config,
                                krc_error *error) KRC_MUST_USE;

int krc_place_source_new(struct krc_source **source, const struct krc_log_place *place,
                         const krc_config *config, struct krc_codecs *codecs,
                         krc_error *error) KRC_MUST_USE;

/* The last three are those of archive_source.h, for places that have a keeper. */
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

/* Set when the program is loaded; NULL: it lacks that code. */
extern const struct krc_archive_ops *krc_linked_archives;

/* A source will be made for this range. */
KRC_MUST_USE static inline int krc_place_expect(const struct krc_log_place *place, int64_t start,
                                                int64_t until, krc_error *error)
{
    return place->keeper != NULL ? krc_linked_archives->expect(place, start, until, error) : KRC_OK;
}

#endif
