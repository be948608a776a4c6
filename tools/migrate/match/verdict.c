/*
 * Turns the search, the samples and the audit of one partition into a verdict and its evidence.
 */
#include "migrate/match/verdict.h"

#include <inttypes.h>

#include "base/side.h"
#include "migrate/match/evidence.h"
#include "migrate/match/partitions.h"
#include "migrate/match/twins.h"
#include "base/bytes.h"
#include "base/topic_partition.h"

/* The window grows from WINDOW_FIRST to WINDOW_LAST while that may help. */
enum { WINDOW_FIRST = 64, WINDOW_FACTOR = 16, WINDOW_LAST = 16384 };

const char *krc_verdict_name(enum krc_verdict verdict)
{
    static const char *const names[] = {"not found", "by timestamp", "exact", "same"};
    return (size_t)verdict < sizeof names / sizeof *names ? names[verdict] : "unknown";
}

/* Turns a failure into a verdict, so that other partitions continue, unless it concerns all.
 * `side` is NULL if the message already names it. */
static int explain(struct migrating *g, const char *side, int rc)
{
    if (rc >= 0 || rc == KRC_E_NOMEM || rc == KRC_E_INTERRUPTED || rc == KRC_MIGRATE_WAITS)
        return rc;
    g->m->error_code = side != NULL ? krc_in_side(side, rc, g->error) : rc;
    return krc_conclude(g, KRC_VERDICT_NOT_FOUND, -1, "%s%s",
                        side != NULL ? "" : "search failed: ", g->error->message);
}

/* ---- Results of the search ------------------------------------------------------------------ */

static const char *timing(const struct krc_search *s)
{
    return s->timed ? "" : " (timestamps were not compared)";
}

static int take_exact(struct migrating *g, const struct krc_search *s)
{
    const struct krc_match *match = &s->match;
    g->m->neighbours_before = match->before;
    g->m->neighbours_after = match->after;
    g->m->by_neighbours = !match->is_unique;
    g->copied_to = s->committed;
    return krc_conclude(
        g, KRC_VERDICT_EXACT, match->found,
        "found the %s in the target%s; %d record%s before it and %d after it also match%s",
        krc_window_has_record(&s->window) ? "next record" : "last processed record",
        match->is_unique ? "" : ", and told it from equal records by its neighbours", match->before,
        match->before == 1 ? "" : "s", match->after, timing(s));
}

/* The copy begins after the next record. */
static int take_begin(struct migrating *g, int64_t first)
{
    return krc_conclude(g, KRC_VERDICT_BY_TIMESTAMP, first,
                        "the target begins at offset %" PRId64 ", after the group's next record",
                        first);
}

static int take_earlier(struct migrating *g, int64_t offset, const char *why)
{
    return krc_conclude(g, KRC_VERDICT_BY_TIMESTAMP, offset, "%s", why);
}

static int take_time(struct migrating *g, const struct krc_search *s, const char *why)
{
    int64_t offset;
    KRC_TRY(krc_search_find_start(s, g->to, s->slack_ms, &offset, g->error));
    return krc_conclude(g, KRC_VERDICT_BY_TIMESTAMP, offset,
                        "%s; this offset was chosen by timestamp", why);
}

static int take_guess(struct migrating *g, const struct krc_search *s, const char *why)
{
    g->is_guess = true;
    g->copied_to = s->committed;
    return take_earlier(g, s->match.found, why);
}

/* Without timestamps records are often alike, so the match may be a copy of another record that is
 * gone here. */
static int take_found(struct migrating *g, struct krc_search *s)
{
    const struct krc_match *match = &s->match;
    bool is_trimmed = s->from->log.log_start_offset > 0;
    if (s->timed || (!match->is_unique && !is_trimmed))
        return take_exact(g, s);
    if (!match->is_unique)
        return take_guess(g, s,
                          "the target has several equal records, and the source may have deleted "
                          "the earlier ones");
    if (is_trimmed && match->before + match->after - !krc_window_has_record(&s->window) <= 0)
        return take_guess(g, s,
                          "the target has an equal record but not its neighbours, and the source "
                          "may have deleted other equal records");
    int is_repeated = krc_search_finds_another(s, g->error);
    KRC_TRY(is_repeated);
    return is_repeated ? take_guess(g, s,
                                    "the target has several equal records, and the source may have "
                                    "deleted the first one")
                       : take_exact(g, s);
}

/* The next record may be there all the same: out of order, or among equal ones. */
#define UNIDENTIFIED "could not identify the next record in the target"

static int take_related(struct migrating *g, const struct krc_search *s)
{
    const struct krc_match *match = &s->match;
    bool has_first = match->first >= 0 && (match->is_first_closed || match->met >= 0);
    if (match->after_processed >= 0) {
        g->copied_to = s->window.marks[match->processed_index].offset + 1;
        return take_earlier(g, match->after_processed,
                            UNIDENTIFIED "; this offset follows a processed record");
    }
    if (!has_first && match->met == s->first_seen && s->scan_start == g->to->log.log_start_offset)
        return take_begin(g, match->met);
    if (has_first || match->met >= 0)
        return take_earlier(g, has_first ? match->first : match->met,
                            UNIDENTIFIED "; the record at this offset equals an unread record");
    return take_time(g, s, UNIDENTIFIED);
}

/* The group has read everything, and the copy has none of it: that has expired there, or was never
 * copied.  Its own records must be later ones, or it could be any log. */
static bool is_idle(const struct migrating *g, const struct krc_search *s,
                    const struct krc_search *begin)
{
    if (krc_window_has_record(&s->window))
        return false;
    return begin->window.count == 0 ||
           (s->timed && g->to->log.log_start_offset > 0 && begin->early > s->late);
}

/* No record around the offset is there: checks whether the copy begins after them. */
static int take_unrelated(struct migrating *g, const struct krc_search *s)
{
    struct krc_search begin = {.from = g->from,
                               .to = g->to,
                               .committed = s->committed,
                               .slack_ms = s->slack_ms,
                               .timed = s->timed};
    int side;
    int64_t first;
    int rc = krc_search_begin(&begin, &side, &first, g->error);
    bool has_nothing_read = is_idle(g, s, &begin);
    krc_search_free(&begin);
    KRC_TRY(rc);
    if (side > 0)
        return take_begin(g, first);
    if (side < 0)
        return take_time(g, s, "the target has none of the records around the committed offset");
    if (has_nothing_read)
        return take_earlier(g, g->to->log.log_start_offset,
                            "the group has read everything, and the target has none of those "
                            "records, so this offset is the target's log start");
    return krc_conclude(g, KRC_VERDICT_NOT_FOUND, -1,
                        "the target has none of the records around the committed offset%s",
                        timing(s));
}

static int stop(void *arg, const struct krc_mark *mark, krc_error *error)
{
    (void)mark;
    (void)error;
    *(bool *)arg = true;
    return 1;
}

/* This log has no record left to compare.  If the group has read them all, the copy's end would be
 * the place if only the copier writes there, which nothing shows. */
static int take_nothing(struct migrating *g)
{
    bool has_any = false;
    KRC_TRY(krc_migrate_log_read(g->to, 0, INT64_MAX, stop, &has_any, NULL, g->error));
    if (!has_any)
        return krc_conclude(g, KRC_VERDICT_EXACT, g->to->log.last_stable_offset,
                            "neither log has a record left");
    (void)take_earlier(
        g, g->to->log.log_start_offset,
        "the source has no record left to search for, so this offset is the target's log start");
    if (g->m->committed >= g->from->log.log_start_offset)
        krc_remark(g, KRC_LOG_END_IS_RIGHT);
    return KRC_OK;
}

/* ---- The search ------------------------------------------------------------------------------ */

/* Whether a larger window may find more. */
static bool may_grow(const struct krc_search *s, size_t most)
{
    const struct krc_window *w = &s->window;
    size_t decisive = krc_window_has_record(w) ? w->split : w->split - 1;
    if (s->match.found >= 0 || (w->begins && w->ends) || most >= WINDOW_LAST)
        return false;
    return !s->match.has_matched ||
           !krc_slot_is_unique(krc_window_find(w, &w->marks[decisive].content));
}

/* The offset after the last record known to be processed; -1: none. */
static int64_t place_of(const struct krc_match *match)
{
    return match->found >= 0 ? match->found : match->after_processed;
}

static int search(struct migrating *g, struct krc_search *s)
{
    size_t most = WINDOW_FIRST;
    KRC_TRY(krc_search_run(s, most, g->error));
    while (may_grow(s, most)) {
        most *= WINDOW_FACTOR;
        KRC_TRY(krc_search_run(s, most, g->error));
    }
    g->m->ignores_timestamps = !s->timed;
    if (krc_window_has_record(&s->window))
        g->m->record_offset = s->window.marks[s->window.split].offset;
    if (s->window.count == 0)
        return take_nothing(g);
    if (s->match.stray >= 0 && s->match.stray < place_of(&s->match))
        return take_earlier(g, s->match.stray, "the target has the records in a different order");
    if (s->match.found >= 0)
        return take_found(g, s);
    return s->match.has_matched ? take_related(g, s) : take_unrelated(g, s);
}

/* ---- Samples --------------------------------------------------------------------------------- */

#define OTHER_ROUTES "the target assigns keys to different partitions"

static bool are_clusters(const struct migrating *g)
{
    return g->from->found.path == NULL && g->to->found.path == NULL;
}

/* Takes samples of both sides: `here` of this log, searched in the copy; `there` of the copy
 * around the place, searched in this log. */
static int take_samples(struct migrating *g, struct krc_search *s, struct krc_search *back,
                        struct krc_copy_sample *here, struct krc_copy_sample *there)
{
    KRC_TRY(krc_sample_take(s, here, g->error));
    KRC_TRY(krc_search_fill(back, KRC_SAMPLES, g->error));
    KRC_TRY(krc_window_index(&back->window, g->error));
    KRC_TRY(krc_sample_take(back, there, g->error));
    /* with as many partitions or more, a copy that has all samples cannot have merged others into it */
    if (here->missing == 0 &&
        (there->missing == 0 || (are_clusters(g) && here->there >= KRC_MISSES)))
        return KRC_OK;
    if (g->routes->reads >= KRC_ROUTE_READS)
        return g->routes->differ
                   ? krc_conclude(g, KRC_VERDICT_NOT_FOUND, -1,
                                  OTHER_ROUTES ", as other partitions of the topic show")
                   : KRC_OK;
    KRC_TRY(krc_sample_look_elsewhere(s, here, g->error));
    if (!krc_sample_is_elsewhere(here))
        KRC_TRY(krc_sample_look_elsewhere(back, there, g->error));
    g->routes->reads += here->reads + there->reads;
    g->routes->differ |= krc_sample_is_elsewhere(here) || krc_sample_is_elsewhere(there);
    return KRC_OK;
}

static int compare_samples(struct migrating *g, const struct krc_copy_sample *here,
                           const struct krc_copy_sample *there)
{
    if (krc_sample_is_elsewhere(here))
        return krc_conclude(
            g, KRC_VERDICT_NOT_FOUND, -1,
            OTHER_ROUTES
            ": %zu of the %zu source records around the offset are not in this partition of the "
            "target, and %zu of %zu sampled ones are in other partitions",
            here->missing, here->there + here->missing, here->elsewhere, here->miss_count);
    if (krc_sample_is_elsewhere(there))
        return krc_conclude(
            g, KRC_VERDICT_NOT_FOUND, -1,
            OTHER_ROUTES
            ": %zu of the %zu target records around the offset are not in this partition of the "
            "source, and %zu of %zu sampled ones are in other partitions",
            there->missing, there->there + there->missing, there->elsewhere, there->miss_count);
    if (krc_sample_agrees(here) || krc_sample_agrees(there))
        return KRC_OK;
    return krc_conclude(
        g, KRC_VERDICT_NOT_FOUND, -1,
        "the target is not a copy of this partition: it has only %zu of the %zu source records "
        "around the offset, and the source has only %zu of the %zu target records",
        here->there, here->there + here->missing, there->there, there->there + there->missing);
}

/* Checks that the copy's partition has this partition's records at all: a few in common would be
 * found in any. */
static int check_samples(struct migrating *g, struct krc_search *s)
{
    struct krc_copy_sample here, there;
    struct krc_search back = {.from = g->to,
                              .to = g->from,
                              .committed = g->m->offset,
                              .slack_ms = s->slack_ms,
                              .timed = s->timed,
                              .is_back = true};
    if (g->m->verdict == KRC_VERDICT_NOT_FOUND || g->m->committed <= 0 || s->window.count == 0)
        return KRC_OK;
    int rc = take_samples(g, s, &back, &here, &there);
    krc_search_free(&back);
    return rc < 0 || g->m->verdict == KRC_VERDICT_NOT_FOUND ? rc
                                                            : compare_samples(g, &here, &there);
}

/* ---- Special committed offsets --------------------------------------------------------------- */

/* Fails if records between the committed offset and the log start, which are gone here, may
 * still be in the copy. */
static int check_lost(struct migrating *g)
{
    bool has_more = false;
    int64_t start = g->from->log.log_start_offset;
    if (g->m->committed >= start || g->m->verdict == KRC_VERDICT_NOT_FOUND)
        return KRC_OK;
    KRC_TRY(krc_migrate_log_read(g->to, 0, g->m->offset, stop, &has_more, NULL, g->error));
    if (!has_more)
        return KRC_OK;
    return krc_conclude(g, KRC_VERDICT_NOT_FOUND, -1,
                        "the source has deleted unread offsets %" PRId64 " to %" PRId64
                        "; the target may have their records before offset %" PRId64,
                        g->m->committed, start - 1, g->m->offset);
}

/* If offsets are lost between the committed one and the next record, the copy may have them.  So
 * the place follows the last processed record, or else is the log start. */
static int check_hole(struct migrating *g, const struct krc_search *s)
{
    const struct krc_window *w = &s->window;
    const struct krc_log_losses *losses = &g->from->losses;
    int64_t next = g->m->record_offset, offset = g->to->log.log_start_offset;
    if (g->m->verdict == KRC_VERDICT_NOT_FOUND || next <= s->committed ||
        losses->to <= s->committed || losses->from >= next)
        return KRC_OK;
    if (w->split > 0) {
        struct krc_migration found = *g->m;
        struct migrating before = *g;
        struct krc_search earlier = {.from = g->from,
                                     .to = g->to,
                                     .committed = w->marks[w->split - 1].offset,
                                     .slack_ms = s->slack_ms,
                                     .timed = s->timed};
        before.m = &found;
        int rc = search(&before, &earlier);
        krc_search_free(&earlier);
        KRC_TRY(rc);
        if (found.verdict != KRC_VERDICT_NOT_FOUND)
            offset = found.offset + (found.verdict == KRC_VERDICT_EXACT);
    }
    return take_earlier(
        g, krc_least(offset, g->m->offset),
        "the source may have lost the next record, so this offset is before the loss");
}

/* The committed offset may be 0: nothing was processed yet. */
static void check_beginning(struct migrating *g)
{
    if (g->m->committed > 0 || g->m->verdict == KRC_VERDICT_EXACT)
        return;
    g->is_guess = false;
    g->copied_to = -1;
    (void)krc_conclude(
        g, KRC_VERDICT_EXACT, g->to->log.log_start_offset,
        "the group has processed nothing yet, so it reads the target from the start");
}

/* ---- All steps ------------------------------------------------------------------------------- */

static int search_and_check(struct migrating *g, struct krc_search *s)
{
    const struct krc_window *w = &s->window;
    KRC_TRY(search(g, s));
    KRC_TRY(check_samples(g, s));
    bool is_unlike = g->m->verdict == KRC_VERDICT_NOT_FOUND && !g->routes->differ;
    KRC_TRY(check_lost(g));
    KRC_TRY(check_hole(g, s));
    check_beginning(g);
    if (g->m->verdict != KRC_VERDICT_NOT_FOUND)
        return krc_check_rest(g, s);
    return is_unlike ? krc_add_hint(g, s, w->marks[w->split > 8 ? w->split - 8 : 0].offset)
                     : KRC_OK;
}

static int take_twin(struct migrating *g, struct krc_search *s)
{
    KRC_TRY(krc_search_fill(s, 1, g->error));
    g->m->record_offset = s->window.marks[s->window.split].offset;
    KRC_TRY(take_exact(g, s));
    return krc_check_rest(g, s);
}

static int find_offset(struct migrating *g)
{
    int64_t committed = g->m->committed, end = krc_migrate_log_end(g->from);
    struct krc_search s = {.from = g->from,
                           .to = g->to,
                           .committed = krc_least(committed, end),
                           .slack_ms = g->options->window_ms,
                           .timed = !g->options->timeless};
    if (committed > end && !g->options->allows_beyond_end)
        return krc_conclude(g, KRC_VERDICT_NOT_FOUND, -1,
                            "the committed offset is beyond the end of the source, offset %" PRId64,
                            end);
    g->m->committed = s.committed;
    int rc = krc_twins_match(&s) ? take_twin(g, &s) : search_and_check(g, &s);
    g->m->committed = committed;
    krc_search_free(&s);
    return rc;
}

/* ---- Both sides ------------------------------------------------------------------------------ */

static bool is_same_log(const struct migrating *g)
{
    const char *cluster = krc_cluster_name(g->from->handle);
    const struct krc_uuid *id = &g->from->found.topic_id;
    return cluster[0] != '\0' && strcmp(cluster, krc_cluster_name(g->to->handle)) == 0 &&
           !krc_uuid_is_zero(id) && krc_uuid_equal(id, &g->to->found.topic_id);
}

static bool is_another_topic(const struct migrating *g)
{
    const struct krc_uuid *id = &g->from->found.topic_id;
    return krc_uuid_differs(&g->m->topic_id, id);
}

/* Keeps the offset, within the range of the log there. */
static int take_same(struct migrating *g)
{
    const struct krc_log_offsets *log = &g->to->log;
    int64_t end = log->log_end_offset >= 0 ? log->log_end_offset : log->high_watermark;
    int64_t committed = g->m->committed;
    g->m->reprocessed = 0;
    if (g->to->handle == NULL || (committed >= log->log_start_offset && committed <= end))
        return krc_conclude(g, KRC_VERDICT_SAME, committed, "the target has the same offsets");
    int64_t nearest = committed > end ? end : log->log_start_offset;
    g->m->is_incomplete = committed < log->log_start_offset;
    g->m->reprocessed = committed > end ? committed - end : 0;
    return krc_conclude(g, KRC_VERDICT_SAME, nearest,
                        "the target has the same offsets, but offset %" PRId64 " is %s, %" PRId64,
                        committed, committed > end ? "beyond the end" : "below the start", nearest);
}

static int find_in_target(struct migrating *g)
{
    int rc = krc_migrate_log_find(g->to, g->error);
    if (rc != KRC_E_NOT_FOUND)
        return rc;
    krc_error why = *g->error;
    return krc_fail(g->error, rc, "%s (see %s)", why.message, g->options->labels.map_topic);
}

/* With same_offsets, nothing is compared, and this log is not needed. */
static int keep_offset(struct migrating *g)
{
    int rc = g->to->handle == NULL ? KRC_OK : find_in_target(g);
    return rc < 0 ? explain(g, KRC_TARGET, rc) : take_same(g);
}

static int migrate(struct migrating *g)
{
    if (g->options->same_offsets)
        return keep_offset(g);
    int rc = krc_migrate_log_find(g->from, g->error);
    if (rc < 0 && rc != KRC_MIGRATE_WAITS)
        return explain(g, KRC_SOURCE, rc);
    int there = find_in_target(g);
    if (there < 0)
        return explain(g, KRC_TARGET, there);
    KRC_TRY(rc);
    if (is_another_topic(g))
        return krc_conclude(g, KRC_VERDICT_NOT_FOUND, -1,
                            "the source topic was recreated since the offset was committed");
    if (is_same_log(g))
        return take_same(g);
    /* a broker's folder may have only some of the partitions */
    bool has_others =
        are_clusters(g) && krc_migrate_log_partitions(g->from) != krc_migrate_log_partitions(g->to);
    if (has_others && krc_migrate_log_partitions(g->from) > krc_migrate_log_partitions(g->to))
        return krc_refuse_partitions(g);
    KRC_TRY(explain(g, NULL, find_offset(g)));
    return has_others ? explain(g, KRC_TARGET, krc_check_added_partitions(g)) : KRC_OK;
}

int krc_verdict_find(struct krc_migrate_log *from, struct krc_migrate_log *to,
                     struct krc_routes *routes, struct krc_migration *m, krc_error *error)
{
    struct migrating g = {.from = from,
                          .to = to,
                          .routes = routes,
                          .options = from->options,
                          .m = m,
                          .copied_to = -1,
                          .error = error};
    krc_forget_results(m);
    KRC_TRY(migrate(&g));
    if (g.options->ignores_schema_ids)
        krc_remark(&g, "schema ids differ in the target, and were not compared");
    if (from->evidence == NULL || strcmp(from->evidence, g.evidence) != 0)
        from->evidence = krc_arena_text(g.options->texts, krc_bytes_of(g.evidence));
    m->evidence = from->evidence;
    return m->evidence == NULL ? krc_fail_nomem(error, sizeof g.evidence) : KRC_OK;
}
