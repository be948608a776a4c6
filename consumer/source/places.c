/*
 * Opens what "log.dirs" names, which may be log directories of brokers or archives.  Without the
 * code of archives, a directory of segments is read as a broker's, but only where its store shows
 * that this gives the same records.
 */
#include "consumer/source/places.h"

#include <limits.h>
#include <stdio.h>

#include "base/files.h"
#include "consumer/source/folder_source.h"
#include "store/plain_log.h"

const struct krc_archive_ops *krc_linked_archives;

static int refuse_archive(const char *path, krc_error *error)
{
#ifdef KRC_CORE
    const char *why = "archives need krc's tools, which libkrc-core does not have; link libkrc";
#else
    const char *why = "this program was linked without archives; call krc_use_archives()";
#endif
    return krc_fail(error, KRC_E_UNSUPPORTED, "cannot read %s: %s", path, why);
}

/*
 * Returns whether a replay has written the directory.  A replay leaves its lock file or, in a
 * bucket, only two of a broker's checkpoint files.
 */
static int was_replayed(const struct krc_log_place *place, krc_error *error)
{
    if (place->high_watermark >= 0 || place->recovery_point >= 0)
        return 0;
    int rc = krc_has_file(place->log_dir, "krc.lock", error);
    if (rc != 0 || place->cleaned_to < 0)
        return rc;
    KRC_TRY(rc = krc_has_file(place->folder, "leader-epoch-checkpoint", error));
    return rc ? 0 : krc_has_file(place->log_dir, "log-start-offset-checkpoint", error);
}

int krc_places_open_directories(struct krc_log_places *places, const char *const *paths,
                                size_t count, const krc_config *config, krc_error *error)
{
    KRC_TRY(
        krc_log_places_find(places, paths, count, config->format_07, &config->interrupt, error));
    for (size_t i = 0; i < places->count; i++) {
        int rc = was_replayed(&places->list[i], error);
        KRC_TRY(rc);
        places->list[i].lacks_manifest = rc;
    }
    return KRC_OK;
}

int krc_places_open(struct krc_log_places *places, const krc_config *config, krc_error *error)
{
    const char *const *paths = (const char *const *)config->log_dirs;
    if (krc_linked_archives != NULL)
        return krc_linked_archives->open(places, config, error);
    if (config->archive_history > 1)
        return refuse_archive(paths[0], error);
    int rc = krc_places_open_directories(places, paths, config->log_dir_count, config, error);
    for (size_t i = 0; rc == KRC_E_NOT_FOUND && i < config->log_dir_count; i++)
        if (strncmp(paths[i], "s3://", 5) == 0 || krc_has_file(paths[i], "krc.db", NULL) == 1 ||
            krc_has_file(paths[i], "_krc/commits", NULL) == 1)
            rc = refuse_archive(paths[i], error);
    return rc;
}

void krc_places_close(struct krc_log_places *places)
{
    if (places->archives != NULL)
        krc_linked_archives->close(places->archives);
    krc_log_places_free(places);
}

static int check_plain_log(struct krc_folder_source *s, krc_error *error)
{
    const struct krc_log_place *place = s->log->place;
    struct krc_plain_log log = {place->topic, place->partition, (int64_t)s->log->segment_count,
                                .end = s->log_end, .checkpoint = place->cleaned_to};
    char path[PATH_MAX];
    int rc = krc_has_file(place->log_dir, "_krc/commits", error);
    if (rc != 0)
        return rc < 0 ? rc : refuse_archive(place->folder, error);
    for (size_t i = 0; i < s->log->segment_count; i++) {
        log.bytes += s->log->segments[i].size;
        log.last_base = s->log->segments[i].base_offset;
    }
    snprintf(path, sizeof path, "%s/krc.db", place->log_dir);
    if ((rc = krc_store_confirms_log(path, &log, error)) == 1) {
        krc_log_set_gaps(s->log, KRC_GAPS_COMPACTED);
        s->checkpointed_end = -1;
    }
    return rc == 0 ? refuse_archive(place->folder, error) : rc == KRC_E_NOT_FOUND ? KRC_OK : rc;
}

int krc_place_source_new(struct krc_source **source, const struct krc_log_place *place,
                         const krc_config *config, struct krc_codecs *codecs, krc_error *error)
{
    if (place->provider != NULL)
        return krc_linked_archives->new_source(source, place, config, codecs, error);
    KRC_TRY(krc_folder_source_new(source, place, config, codecs, error));
    if (krc_linked_archives != NULL || place->high_watermark >= 0 || place->file != NULL)
        return KRC_OK;
    int rc = check_plain_log(krc_folder_source_of(*source), error);
    if (rc < 0)
        (*source)->ops->close(*source);
    return rc;
}
