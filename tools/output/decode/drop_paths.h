/*
 * The paths of record.drop that lead into a key, or into a value, and how the code of each format
 * follows them.  The Protobuf module includes this header, so it is also valid C++.
 *
 * A path is only a list of names.  It applies to each item of any array on its way, whether or not it
 * was typed with [], so that a field cannot escape by becoming an array.  A *set* has a bit for each path.
 */
#ifndef KRC_OUTPUT_DECODE_DROP_PATHS_H
#define KRC_OUTPUT_DECODE_DROP_PATHS_H

#include <krc.h>
#include <string.h>

enum { KRC_DROP_PATHS_MAX = 64, KRC_DROP_SIEVE_SIZE = 256 };

struct krc_drop_paths {
    uint64_t all;
    struct krc_drop_path {
        const struct krc_bytes *names;
        int count;
    } list[KRC_DROP_PATHS_MAX];
    /* These rule out most fields.  The first has bit N % 64 if some name has N bytes.  The second has, by
     * krc_drop_sieve_index, the paths with such a name. */
    uint64_t lengths;
    uint64_t sieve[KRC_DROP_SIEVE_SIZE];
};

static inline size_t krc_drop_sieve_index(struct krc_bytes name)
{
    return name.len == 0 ? 0
                         : (name.len * 41 + name.data[0] * 7U + name.data[name.len - 1]) %
                               KRC_DROP_SIEVE_SIZE;
}

/* A position in a key or a value.  It starts zeroed, except for `paths`. */
struct krc_drop_cursor {
    const struct krc_drop_paths *paths;
    uint8_t taken[KRC_DROP_PATHS_MAX]; /* how many names of each path lead to the position */
};

/* Enters a member.  Returns the paths of the set that name it next, and pass those to krc_drop_leave. */
static inline uint64_t krc_drop_enter(struct krc_drop_cursor *c, uint64_t set,
                                      struct krc_bytes name)
{
    uint64_t entered = 0;
    if ((c->paths->lengths >> name.len % 64 & 1) == 0)
        return 0;
    for (set &= c->paths->sieve[krc_drop_sieve_index(name)]; set != 0; set &= set - 1) {
        int i = __builtin_ctzll(set);
        struct krc_bytes next = c->paths->list[i].names[c->taken[i]];
        if (next.len == name.len &&
            (name.len == 0 || memcmp(next.data, name.data, name.len) == 0)) {
            c->taken[i]++;
            entered |= UINT64_C(1) << i;
        }
    }
    return entered;
}

static inline void krc_drop_leave(struct krc_drop_cursor *c, uint64_t entered)
{
    for (; entered != 0; entered &= entered - 1)
        c->taken[__builtin_ctzll(entered)]--;
}

/* Returns the paths that end at the member which they have entered.  If there are any, it is dropped. */
static inline uint64_t krc_drop_ending(const struct krc_drop_cursor *c, uint64_t entered)
{
    uint64_t ending = 0;
    for (; entered != 0; entered &= entered - 1) {
        int i = __builtin_ctzll(entered);
        ending |= c->taken[i] == c->paths->list[i].count ? UINT64_C(1) << i : 0;
    }
    return ending;
}

#endif
