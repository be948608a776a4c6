/*
 * The commit metadata of a group that only has a copy of its offsets (commit.to.group).  It names
 * the place that decides, so that a reset of the group can be refused.  The mark is one of the two
 * prefixes, followed by a percent-encoded name, which is empty if it would be too long.
 */
#ifndef KRC_BASE_MIRROR_MARK_H
#define KRC_BASE_MIRROR_MARK_H

#define KRC_MIRROR_OF_STORE "krc-copy store="
#define KRC_MIRROR_OF_OUTPUT "krc-copy output="

struct krc_mirror_mark {
    char text[512];
};

/* Makes the name absolute if it is the path of an existing file. */
struct krc_mirror_mark krc_mirror_mark_of(const char *prefix, const char *name);

#endif
