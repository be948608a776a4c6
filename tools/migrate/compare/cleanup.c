/*
 * Chooses the review that a topic's policy calls for, and repeats a comparison that cleanup has
 * disturbed.
 */
#include "migrate/compare/cleanup.h"

#include "migrate/compare/aborted.h"
#include "migrate/compare/counts.h"
#include "migrate/compare/ends.h"
#include "migrate/compare/keys.h"
#include "migrate/compare/retention.h"

enum { COMPARISON_ATTEMPTS = 4 };

static int review_without_policy(struct krc_review *review)
{
    struct krc_comparison *row = &review->compared->row;
    row->is_behind = row->before_start + row->missing + row->changed + row->extra == 0;
    if (row->is_behind)
        return KRC_OK;
    return krc_review_refuse(review, "the source's cleanup.policy is unknown: %s",
                             krc_admin_has_cluster(review->c->admins[KRC_ORIGINAL])
                                 ? "grant DescribeConfigs on the topic"
                                 : "use a cluster or a backup as the source");
}

/* Returns 1 or 0.  Reads the logs again only if the row's count may have missed some. */
static int has_aborted_copies(struct krc_review *review)
{
    const struct krc_comparison *row = &review->compared->row;
    int64_t lone_originals = row->before_start + row->missing + row->not_copied;
    bool has_unknown_origins = row->changed > 0 || row->extra > KRC_LONE_COPIES_MAX ||
                               (row->extra > 0 && lone_originals >= KRC_LONE_RANGES_MAX);
    if (row->aborted > 0)
        return 1;
    return review->policy->retention.compacts && review->compared->has_aborted &&
                   has_unknown_origins
               ? krc_review_aborted(review)
               : 0;
}

static int review_by_policy(struct krc_review *review)
{
    int has_aborted = has_aborted_copies(review);
    KRC_TRY(has_aborted);
    if (has_aborted)
        return krc_review_refuse(review, "the copy has aborted records");
    if (review->policy->origin == KRC_SETTINGS_UNKNOWN)
        return review_without_policy(review);
    return review->policy->retention.compacts ? krc_review_keys(review)
                                              : krc_review_retention(review);
}

static bool was_read_whole(const struct krc_comparison *row)
{
    return row->doubt == NULL && row->error.code == KRC_OK;
}

/* Returns 1 if a log has changed between two readings.  A failure concerns only this partition. */
static int review_partition(struct krc_comparing *c, struct krc_compared *compared,
                            struct krc_cleanup_policy *policy)
{
    struct krc_comparison *row = &compared->row;
    struct krc_review review = {.c = c, .compared = compared, .policy = policy};
    int64_t paired = row->equal + row->changed;
    if (row->is_equal || !was_read_whole(row) || !row->is_in_source || !row->is_in_target)
        return 0;
    review.logs[KRC_ORIGINAL].records = paired + row->before_start + row->missing + row->not_copied;
    review.logs[KRC_COPY].records = paired + row->extra;
    int rc = krc_cleanup_policy_load(policy, c, row);
    if (rc >= 0)
        rc = review_by_policy(&review);
    if (rc == KRC_E_NOMEM || rc == KRC_E_INTERRUPTED || rc == KRC_E_TIMEOUT)
        return rc;
    if (rc < 0)
        row->error = *c->error;
    row->is_sound = was_read_whole(row) && row->not_excused == NULL && !row->is_behind;
    return review.changes > 0;
}

static bool has_start_moved(const struct krc_compared *then, const struct krc_compared *now)
{
    return now->logs[KRC_ORIGINAL].log_start_offset > then->logs[KRC_ORIGINAL].log_start_offset ||
           now->logs[KRC_COPY].log_start_offset > then->logs[KRC_COPY].log_start_offset;
}

int krc_excuse_cleanup(struct krc_comparing *c, struct krc_compared *compared,
                       struct krc_cleanup_policy *policy)
{
    const struct krc_comparison *row = &compared->row;
    for (int attempt = 1;; attempt++) {
        int has_changed = review_partition(c, compared, policy);
        KRC_TRY(has_changed);
        bool is_settled = was_read_whole(row) && (row->not_excused == NULL || !has_changed);
        if (is_settled || attempt == COMPARISON_ATTEMPTS)
            return KRC_OK;
        struct krc_compared fresh = {.row = krc_blank_comparison(row)};
        KRC_TRY(krc_compare_measure(c, &fresh, 1));
        if (!has_changed && !has_start_moved(compared, &fresh))
            return KRC_OK;
        *compared = fresh;
        krc_compare_expect(c, compared, 1);
        KRC_TRY(krc_compare_read(c, compared, 1));
    }
}
