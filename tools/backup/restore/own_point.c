/*
 * Resumes the restore point of an interrupted restore, which the marks of point_marks.h name.
 *
 * Marks concern a run only if it restores their partitions.  Others belong to parallel runs.
 */
#include "backup/restore/own_point.h"

#include "backup/restore/at_point.h"
#include "backup/restore/point_tags.h"

enum { FIRST_RENEWAL_MS = 1000, MARKS_RENEWAL_MS = 30000 };

/* ---- The plan -------------------------------------------------------------------------------- */

static bool is_mark_of_backup(const struct krc_archives *a, const struct krc_point_mark_row *mark)
{
    for (size_t i = 0; i < a->count; i++)
        if (krc_manifest_find(a->manifests[i], mark->original, mark->partition, INT32_MAX) != NULL)
            return true;
    return false;
}

static bool is_mark_selected(const krc_restore *r, const struct krc_point_mark_row *mark)
{
    char name[KRC_TARGET_NAME_SIZE];
    krc_name_in_target(r->options, mark->original, name);
    return strcmp(name, mark->topic) == 0 && is_mark_of_backup(r->backup.archives, mark) &&
           r->backup.selects(r->backup.selection, mark->original, mark->partition);
}

static int ask_for_point(krc_restore *r, const struct krc_point_mark_row *mark, const char *why)
{
    r->needs_point = true;
    return KRC_REPORT(
        r, HISTORY_CHANGED, KRC_IN_TOPIC(mark->original),
        "topic %s has an unfinished restore of point %lld, %s: choose the point with %s",
        mark->topic, (long long)mark->point, why, krc_option_label(r->options, KRC_OPTION_POINT));
}

/* A standby must not stop for good because a point that nobody has chosen has expired. */
static int resume_marked_point(krc_restore *r, const struct krc_point_mark_row *mark)
{
    r->resumed = mark;
    if (r->backup.keeps_to_point && r->backup.point.id == mark->point && !mark->was_chosen)
        return KRC_OK;
    int is_there = krc_input_replace_point(&r->backup, mark->point, r->error);
    KRC_TRY(is_there);
    if (!is_there) {
        r->resumed = NULL;
        return mark->was_chosen ? ask_for_point(r, mark, "which this backup lacks") : KRC_OK;
    }
    r->has_chosen_point = mark->was_chosen;
    r->findings.parent = &r->held;
    r->backup.is_interim = r->follows && !mark->was_chosen;
    if (r->backup.is_interim)
        return KRC_REPORT(r, NOTE, KRC_NOWHERE,
                          "the standby first finishes the interrupted restore of point %lld, and "
                          "then goes on to the newest point",
                          (long long)mark->point);
    return KRC_REPORT(
        r, WARNING, KRC_NOWHERE,
        "the target has an unfinished restore of point %lld, so this run finishes that; "
        "for another point, give %s",
        (long long)mark->point, krc_option_label(r->options, KRC_OPTION_POINT));
}

int krc_restore_resume_point(krc_restore *r)
{
    const char *choice = krc_option_text(r->options, KRC_OPTION_POINT);
    const struct krc_point_mark_row *first = NULL;
    r->has_chosen_point = choice != NULL && strcmp(choice, "latest") != 0;
    r->marks.is_unusable =
        r->backup.point.id == 0 || r->backup.given_point > 0 || !krc_input_wants_groups(&r->backup);
    bool resumes = choice == NULL || (r->follows && !r->has_chosen_point && !r->is_sequel);
    if (!resumes || krc_input_has_range_or_history(&r->backup))
        return KRC_OK;
    KRC_TRY(krc_point_marks_read(&r->marks, r->client, r->error));
    for (size_t i = 0; i < r->marks.count; i++) {
        const struct krc_point_mark_row *mark = &r->marks.list[i];
        if (!is_mark_selected(r, mark))
            continue;
        if (first == NULL || (r->follows && mark->point > first->point))
            first = mark;
        if (mark->point != first->point && !r->follows) {
            KRC_TRY(ask_for_point(r, first, "unlike other partitions"));
            return ask_for_point(r, mark, "unlike other partitions");
        }
    }
    return first != NULL ? resume_marked_point(r, first) : KRC_OK;
}

bool krc_restore_is_marked(const krc_restore *r, const struct krc_restore_topic *t)
{
    for (size_t i = 0; i < r->marks.count; i++)
        if (strcmp(r->marks.list[i].topic, t->to_name) == 0)
            return true;
    return false;
}

int krc_restore_check_resumed_point(krc_restore *r)
{
    for (const struct krc_restore_topic *t = r->topics; t < r->topics + r->topic_count; t++)
        if (r->backup.given_point > 0 && krc_restore_lacks_records(t) &&
            (krc_restore_creates(t) || !krc_restore_is_marked(r, t)))
            return ask_for_point(r, r->resumed, "unlike other topics");
    return KRC_OK;
}

/* An original topic has later records without any restore. */
bool krc_restore_has_passed(const krc_restore *r, const struct krc_saved_point *point)
{
    for (const struct krc_restore_topic *t = r->topics; t < r->topics + r->topic_count; t++)
        for (const struct krc_restore_partition *p = t->partitions; p < t->partitions + t->count;
             p++) {
            const struct krc_point_log *log = krc_point_find_log(point, t->name, p->row.partition);
            if (log != NULL && p->row.found > 0 &&
                krc_same_or_unknown(&log->topic_id, &p->part->topic_id) &&
                !krc_is_same_topic(&log->topic_id, &t->facts.id) &&
                krc_greatest(p->last_item.source, p->part->checkpoint.records_end - 1) >=
                    log->until)
                return true;
        }
    return false;
}

/* ---- The restore ----------------------------------------------------------------------------- */

static int commit_own_marks(krc_restore *r, int64_t lasting_ms)
{
    struct krc_point_mark_row *rows = calloc(r->topic_count + 1, sizeof *rows);
    if (rows == NULL)
        return krc_fail_nomem(r->error, r->topic_count * sizeof *rows);
    for (size_t i = 0; i < r->topic_count; i++) {
        const struct krc_restore_topic *t = &r->topics[i];
        rows[i] = (struct krc_point_mark_row){t->to_name, t->name, t->partitions->row.partition,
                                              r->backup.point.id, r->has_chosen_point};
    }
    int rc = krc_point_marks_commit(&r->marks, r->client, rows, r->topic_count, r->error);
    free(rows);
    r->marks_due_ms = rc == 1 ? krc_loop_now_ms() + lasting_ms : 0;
    if (rc == 0)
        r->tag = krc_tag_of_point(r->backup.point.id);
    return rc;
}

int krc_restore_mark_point(krc_restore *r)
{
    if (!r->backup.keeps_to_point)
        return KRC_OK;
    KRC_TRY(commit_own_marks(r, FIRST_RENEWAL_MS));
    if (r->tag == 0 || !krc_input_wants_groups(&r->backup))
        return KRC_OK;
    for (const struct krc_restore_topic *t = r->topics; t < r->topics + r->topic_count; t++)
        if (t->transactional_id == NULL && krc_restore_lacks_records(t))
            return KRC_REPORT(r, NOTE, KRC_NOWHERE,
                              "cannot use the group " KRC_MARKS_GROUP ": if this restore is "
                              "interrupted, repeat it with point %lld",
                              (long long)r->backup.point.id);
    return KRC_OK;
}

int krc_restore_renew_marks(krc_restore *r)
{
    bool is_due = r->marks_due_ms != 0 && krc_loop_now_ms() >= r->marks_due_ms;
    return is_due ? commit_own_marks(r, MARKS_RENEWAL_MS) : KRC_OK;
}

static bool restores_marked(const struct krc_restore_topic *t,
                            const struct krc_point_mark_row *mark)
{
    if (strcmp(t->to_name, mark->topic) != 0)
        return false;
    for (size_t i = 0; i < t->count; i++)
        if (t->partitions[i].row.partition == mark->partition)
            return true;
    return false;
}

int krc_restore_unmark_point(krc_restore *r, const struct krc_restore_topic *only)
{
    if (only == NULL)
        KRC_TRY(krc_restore_remove_tags(r));
    KRC_TRY(krc_point_marks_read(&r->marks, r->client, r->error));
    for (const struct krc_restore_topic *t = r->topics;
         t < r->topics + r->topic_count + r->stuck_count; t++)
        for (size_t i = 0; i < r->marks.count; i++)
            if ((only == NULL || only == t) && restores_marked(t, &r->marks.list[i]))
                r->marks.list[i].point = 0;
    return krc_point_marks_remove(&r->marks, r->client, r->error);
}
