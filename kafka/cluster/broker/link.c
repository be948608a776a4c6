/* Opens and closes the state that all connections share. */
#include "kafka/cluster/broker/link.h"

int krc_link_open(struct krc_link *link, const struct krc_cluster_settings *settings,
                  const struct krc_io_ops *io, void *io_arg, uint64_t seed, krc_error *error)
{
    *link = (struct krc_link){
        .settings = *settings,
        .io = io,
        .io_arg = io_arg,
        .random = seed | 1,
        .frames = krc_frames_new(),
    };
    return link->frames != NULL ? KRC_OK : krc_fail_nomem(error, sizeof *link);
}

void krc_link_close(struct krc_link *link)
{
    krc_buffer_free(&link->out);
    krc_arena_free(&link->arena);
    krc_frames_close(link->frames);
    link->frames = NULL;
}

/* The generator is xorshift64. */
uint64_t krc_random(struct krc_link *link)
{
    uint64_t x = link->random;
    x ^= x << 13;
    x ^= x >> 7;
    x ^= x << 17;
    return link->random = x;
}

void krc_note(const struct krc_link *link, enum krc_kind kind, const char *topic, const char *text)
{
    if (link->note != NULL)
        link->note(link->note_arg, kind, topic, text);
}
