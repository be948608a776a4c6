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

/* A backup gives a directory journals, unless a replay has begun it with a store. */
static bool gets_journals(const krc_config *config, const char *directory)
{
    return krc_policy_of(config)->prefers_journals && config->store_file[0] == '\0' &&
           krc_has_file(directory, KRC_STORE_NAME, NULL) == 0;
}

/* The copy of a bucket keeps its journals in a directory, too. */
static struct krc_output_kind kind_of_place(const krc_config *config, const char *to)
{
    if (strncmp(to, "sqlite:", strlen("sqlite:")) == 0)
        return (struct krc_output_kind){"sqlite:", &krc_table_sink, .format = &krc_table_format};
    if (krc_location_has(to, KRC_HAS_MANY_WRITERS) || krc_has_journals(to, NULL) == 1 ||
        gets_journals(config, to))
        return (struct krc_output_kind){"", &krc_whole_sink, .target = &krc_journals_target};
    return (struct krc_output_kind){"", &krc_growing_sink, .target = &krc_directory_target};
}

static const struct krc_output_compression compressions[] = {
    [KRC_REPLAY_PLAIN] = {"none", "", KRC_NONE, 0},
    [KRC_REPLAY_GZIP] = {"gzip", ".gz", KRC_GZIP, 9},
    [KRC_REPLAY_ZSTD] = {"zstd", ".zst", KRC_ZSTD, 19},
    [KRC_REPLAY_LZ4] = {"lz4", "", KRC_LZ4, 1},
    [KRC_REPLAY_UNCOMPRESSED] = {"none", "", KRC_NONE, 0},
};

struct krc_output_kind krc_output_kind_of(const krc_config *config,
                                          const krc_replay_options *options)
{
    struct krc_output_kind kind = kind_of_place(config, options->to);
    kind.compression = &compressions[options->compression];
    if (kind.target != NULL) {
        kind.encoder = encoders[options->format];
        kind.format = &kind.encoder->format;
        if (!kind.encoder->is_appendable || config->partition_by != KRC_BY_NOTHING)
            kind.sink = &krc_whole_sink;
    }
    if (kind.format->compresses && options->compression == KRC_REPLAY_PLAIN)
        kind.compression = &compressions[KRC_REPLAY_ZSTD];
    return kind;
}
