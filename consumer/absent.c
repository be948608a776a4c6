/*
 * Reports partitions that the checkpoints of a log directory list, but whose directories are
 * missing.
 */
#include <krc-bindings.h>
#include <stdio.h>

#include "base/findings/findings.h"
#include "consumer/private.h"

/*
 * One finding lists all missing partitions, because a disk that the user has left out may have had
 * thousands.
 */
void krc_findings_add_absent(krc_findings *findings, const krc *handle, krc_wants_fn *wants,
                             void *arg, int64_t until)
{
    const struct krc_lost_folders *lost = &handle->places.lost;
    const struct krc_lost_folder *first = NULL;
    char names[400] = "", more[32] = "";
    size_t len = 0, unnamed = 0;
    bool is_certain = until != KRC_NO_END && until != KRC_PRESENT_END;
    for (size_t i = 0; i < lost->count; i++) {
        const struct krc_lost_folder *one = &lost->list[i];
        if (wants != NULL && !wants(arg, one->topic, one->partition))
            continue;
        if (len + strlen(one->topic) + sizeof ", -2147483647" > sizeof names)
            unnamed++;
        else
            len += (size_t)snprintf(names + len, sizeof names - len, "%s%s-%d", len > 0 ? ", " : "",
                                    one->topic, (int)one->partition);
        first = first == NULL ? one : first;
        is_certain |= one->is_certain;
    }
    if (unnamed > 0)
        snprintf(more, sizeof more, " and %zu more", unnamed);
    if (first != NULL)
        krc_tell(findings, is_certain ? KRC_FOUND_PARTITION_MISSING : KRC_FOUND_LOG_UNPROVEN,
                 KRC_IN_OFFSETS(first->topic, first->partition, first->start,
                                first->end > first->start ? first->end : -1),
                 "no directory for %s%s, but the checkpoints list records there: they are lost, "
                 "unless they were deleted, or moved to another broker or disk (name all disks of "
                 "a broker with -d)",
                 names, more);
}
