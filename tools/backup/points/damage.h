/* Lists the offsets that an archive should have, but cannot deliver. */
#ifndef KRC_BACKUP_POINTS_DAMAGE_H
#define KRC_BACKUP_POINTS_DAMAGE_H

#include "archive/manifest.h"
#include "archive/sealed.h"

enum krc_damage_cause {
    KRC_DAMAGED_FILE, /* a file is damaged or missing; a repair may fix it */
    KRC_LOST_FILE,    /* a repair is about to record the offsets as lost */
    KRC_LOST_OFFSETS, /* the manifest has recorded the offsets as lost */
    KRC_UNPUBLISHED,  /* a backup is writing the file, or was killed while writing it */
};

struct krc_damaged_range {
    const char *topic;
    int32_t partition, history;
    struct krc_offset_range offsets;
    enum krc_damage_cause cause;
    const char *
        detail; /* the file's path (if unpublished, its name), or a sentence about the loss; "": none */
};

/* A list of damaged offset ranges.  A zeroed struct is empty. */
struct krc_damage_list {
    struct krc_damaged_range *ranges;
    size_t count;
    struct krc_arena texts;
};

/* Adds a range, and copies its texts. */
int krc_damage_add(struct krc_damage_list *list, struct krc_damaged_range range,
                   krc_error *error) KRC_MUST_USE;

/* Adds the damage that is evident from a manifest, without reading any file. */
int krc_damage_add_listed(struct krc_damage_list *list, const struct krc_manifest *manifest,
                          krc_error *error) KRC_MUST_USE;

/* These write an item of a JSON array, and add all items of such an array.  0: it is not valid. */
void krc_damage_print(const struct krc_damaged_range *range, struct krc_strbuf *head);
int krc_damage_parse(struct krc_damage_list *damage, const struct krc_json *list,
                     krc_error *error) KRC_MUST_USE;

void krc_damage_free(struct krc_damage_list *list); /* leaves the list empty */

#endif
