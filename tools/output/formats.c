/*
 * What a replay can write: its formats, targets and compressions.
 */
#include "output/formats.h"

#include "archive/manifest.h"
#include "base/files.h"
#include "output/output.h"
#include "output/policy.h"

#define DECLARE(name) extern const struct krc_encoder_ops krc_##name##_encoder;
#define ADDRESS(name) &krc_##name##_encoder,
KRC_FORMATS(DECLARE)
static const struct krc_encoder_ops *const encoders[] = {KRC_FORMATS(ADDRESS)};

extern const struct krc_target_ops krc_directory_target;

/* The copy of a bucket keeps its journals in a directory, too.  A backup gives a directory journals,
 * unless a replay has begun it with a store. */
static int uses_journals(const krc_config *config, const char *to, krc_error *error)
{
    int rc = krc_location_has(to, KRC_HAS_MANY_WRITERS) ? 1 : krc_has_journals(to, error);
    if (rc != 0 || !krc_policy_of(config)->prefers_journals || config->store_file[0] != '\0')
        return rc;
    rc = krc_has_file(to, KRC_STORE_NAME, error);
    return rc < 0 ? rc : !rc;
}

static int kind_of_place(struct krc_output_kind *kind, const krc_config *config, const char *to,
                         krc_error *error)
{
    const char *path = krc_has_prefix(to, "sqlite:") ? to + strlen("sqlite:") : to;
    int rc = KRC_OK;
    if (*path == '\0' || strlen(path) >= 4096)
        return krc_fail(error, KRC_E_INVALID, "\"%s\" is neither a directory nor a SQLite file",
                        to);
    if (path != to)
        *kind = (struct krc_output_kind){"sqlite:", &krc_table_sink, .format = &krc_table_format};
    else if ((rc = uses_journals(config, to, error)) == 1)
        *kind = (struct krc_output_kind){"", &krc_whole_sink, .target = &krc_journals_target};
    else
        *kind = (struct krc_output_kind){"", &krc_growing_sink, .target = &krc_directory_target};
    return rc;
}

static const struct krc_output_compression compressions[] = {
    [KRC_REPLAY_PLAIN] = {"none", "", KRC_NONE, 0},
    [KRC_REPLAY_GZIP] = {"gzip", ".gz", KRC_GZIP, 9},
    [KRC_REPLAY_ZSTD] = {"zstd", ".zst", KRC_ZSTD, 19},
    [KRC_REPLAY_LZ4] = {"lz4", "", KRC_LZ4, 1},
    [KRC_REPLAY_UNCOMPRESSED] = {"none", "", KRC_NONE, 0},
};

int krc_output_kind_of(struct krc_output_kind *kind, const krc_config *config,
                       const krc_replay_options *options, krc_error *error)
{
    KRC_TRY(kind_of_place(kind, config, options->to, error));
    kind->compression = &compressions[options->compression];
    if (kind->target != NULL) {
        kind->encoder = encoders[options->format];
        kind->format = &kind->encoder->format;
        if (!kind->encoder->is_appendable || krc_asks_for_directories(config))
            kind->sink = &krc_whole_sink;
    }
    if (kind->format->compresses && options->compression == KRC_REPLAY_PLAIN)
        kind->compression = &compressions[KRC_REPLAY_ZSTD];
    return KRC_OK;
}
