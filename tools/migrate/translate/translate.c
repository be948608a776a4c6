/*
 * Translates the offsets in files with a migration's search, which treats each offset as a group of
 * its own.
 */
#include "migrate/migration.h"
#include "migrate/applying.h"
#include "migrate/translate/files.h"
#include "migrate/translate/publish.h"
#include "base/bytes.h"
#include "base/partition_map.h"
#include "base/vec.h"
#include "util/cleanup.h"

struct krc_translation {
    const char *name; /* of the input */
    struct krc_documents documents;
    struct krc_spark_checkpoint checkpoint; /* without a path: the input is one text */
    krc_committed_list *partitions;
    krc_plan *current, *history; /* they own the results */
    struct krc_translated *rows;
    size_t count;
    struct krc_advice advice;
    bool was_tried, has_output;
};

/* ---- The result ------------------------------------------------------------------------------ */

size_t krc_translation_count(const krc_translation *translation)
{
    return translation == NULL ? 0 : translation->count;
}

const struct krc_translated *krc_translation_at(const krc_translation *translation, size_t i)
{
    return i < krc_translation_count(translation) ? &translation->rows[i] : NULL;
}

bool krc_translation_has_output(const krc_translation *translation)
{
    return translation != NULL && translation->has_output;
}

void krc_findings_add_translation(krc_findings *findings, const krc_translation *translation)
{
    const struct krc_translated *row;
    for (size_t i = 0; (row = krc_translation_at(translation, i)) != NULL; i++) {
        const struct krc_migration *m = row->migration;
        bool is_unsafe = m->verdict == KRC_VERDICT_NOT_FOUND || m->is_incomplete;
        if (is_unsafe || krc_migration_is_unproven(m))
            krc_tell(findings, is_unsafe ? KRC_FOUND_OFFSET_UNSAFE : KRC_FOUND_OFFSET_UNPROVEN,
                     KRC_IN_OFFSETS(m->topic, m->partition, m->committed, -1),
                     "%s: %s-%d, offset %lld: %s: %s", row->place, m->topic, (int)m->partition,
                     (long long)m->committed, krc_verdict_name(m->verdict), m->evidence);
    }
    if (translation != NULL)
        krc_sum_up_translation(findings, translation->rows, translation->count,
                               &translation->advice);
    if (krc_translation_count(translation) > 0)
        krc_migration_add_doubts(translation->current, findings);
}

bool krc_translation_is_complete(const krc_translation *translation)
{
    krc_findings findings = {.only_counts = true};
    krc_findings_add_translation(&findings, translation);
    return krc_translation_has_output(translation) &&
           krc_findings_verdict(&findings, false) == KRC_OUTCOME_COMPLETE;
}

bool krc_translation_is_directory(const krc_translation *translation)
{
    return translation != NULL && translation->checkpoint.path != NULL;
}

const krc_committed_list *krc_translation_partitions(const krc_translation *translation)
{
    return translation == NULL ? NULL : translation->partitions;
}

const char *krc_translation_text(const krc_translation *translation)
{
    if (!krc_translation_has_output(translation) || krc_translation_is_directory(translation))
        return NULL;
    return (const char *)translation->documents.list[0].output.data;
}

void krc_translation_free(krc_translation *translation)
{
    if (translation == NULL)
        return;
    krc_documents_free(&translation->documents);
    krc_committed_list_free(translation->partitions);
    krc_plan_free(translation->current);
    krc_plan_free(translation->history);
    free(translation->rows);
    free(translation);
}

/* ---- The input ------------------------------------------------------------------------------- */

static const struct krc_site *end_of_sites(const krc_translation *t)
{
    return t->documents.sites + t->documents.site_count;
}

static int new_translation(krc_translation **t, const char *name, krc_error *error)
{
    if ((*t = calloc(1, sizeof **t)) == NULL ||
        ((*t)->partitions = krc_committed_list_new()) == NULL)
        return krc_fail_nomem(error, sizeof **t);
    (*t)->name = name;
    return KRC_OK;
}

static int list_input_partitions(krc_translation *t, krc_error *error)
{
    if (t->documents.site_count == 0)
        return krc_fail(error, KRC_E_INVALID, "%s has no offsets of Kafka topics to translate",
                        t->name);
    for (struct krc_site *s = t->documents.sites; s < end_of_sites(t); s++) {
        struct krc_committed row =
            krc_committed_of("", s->from.topic, s->partition < 0 ? 0 : s->partition, 0);
        KRC_TRY(krc_committed_add(t->partitions, &row, error));
    }
    return KRC_OK;
}

static int parse_input(krc_translation *t, krc_error *error)
{
    const struct krc_buffer *text = &t->documents.list[0].text;
    int rc = krc_documents_parse(&t->documents, error);
    if (rc >= 0 && text->len > 0 && memchr(text->data, '\0', text->len) != NULL)
        rc = krc_fail(error, KRC_E_INVALID, "byte %zu is a NUL byte",
                      strlen((const char *)text->data) + 1);
    if (rc < 0)
        krc_error_in(error, "%s", t->name);
    return rc < 0 ? rc : list_input_partitions(t, error);
}

static int read_input(krc_translation **translation, const char *from, krc_error *error)
{
    struct krc_document *d;
    KRC_TRY(new_translation(translation, krc_location_name(from), error));
    krc_translation *t = *translation;
    if (krc_location_is_directory(from)) {
        t->checkpoint.path = from;
        KRC_TRY(krc_spark_checkpoint_read(&t->checkpoint, &t->documents, error));
        return list_input_partitions(t, error);
    }
    KRC_TRY(krc_documents_add(&t->documents, NULL, &d, error));
    KRC_TRY(krc_location_load(from, &d->text, error));
    return parse_input(t, error);
}

static int take_input_text(krc_translation **t, const char *text, size_t len, krc_error *error)
{
    struct krc_document *d;
    KRC_TRY(new_translation(t, "the text", error));
    if (len >= KRC_DOCUMENT_MAX)
        return krc_fail(error, KRC_E_TOO_LARGE, "the text is too large: more than %d MiB",
                        KRC_DOCUMENT_MAX >> 20);
    KRC_TRY(krc_documents_add(&(*t)->documents, NULL, &d, error));
    KRC_TRY(krc_buffer_append(&d->text, text, len, error));
    return parse_input(*t, error);
}

/* ---- Topics ---------------------------------------------------------------------------------- */

enum name_side { OLD_NAME, NEW_NAME };

struct translating {
    krc_translation *t;
    krc_admin *source, *target;
    const krc_options *options;
    struct krc_partition_map names; /* the first site of each topic, by its name on either side */
    krc_committed_list *positions;  /* the index of each one's site, with its source as the group */
    krc_error *error;
};

static bool translates_topic(const struct translating *g, const char *topic)
{
    const krc_committed_list *selection = krc_options_selection(g->options);
    return selection == NULL ||
           krc_committed_find(selection, "", topic, KRC_ALL_PARTITIONS) != NULL;
}

static int rename_site(struct translating *g, struct krc_site *s)
{
    char name[KRC_TARGET_NAME_SIZE];
    struct krc_documents *all = &g->t->documents;
    const size_t *first = krc_partition_map_find(&g->names, s->from.topic, OLD_NAME);
    if (first != NULL) {
        s->to.topic = all->sites[*first].to.topic;
        return KRC_OK;
    }
    if (translates_topic(g, s->from.topic)) {
        krc_name_in_target(g->options, s->from.topic, name);
        KRC_TRY(krc_check_topic_name(name, g->error));
        KRC_TRY(krc_arena_keep(&all->texts, &s->to.topic, name, g->error));
    } else {
        krc_admin_warn(g->source, "topic %s is not selected: its offsets stay as they are",
                       s->from.topic);
    }
    if ((first = krc_partition_map_find(&g->names, s->to.topic, NEW_NAME)) != NULL)
        return krc_fail(g->error, KRC_E_INVALID, "topics %s and %s would both be %s in the target",
                        all->sites[*first].from.topic, s->from.topic, s->to.topic);
    KRC_TRY(krc_partition_map_add(&g->names, s->from.topic, OLD_NAME, (size_t)(s - all->sites),
                                  g->error));
    return krc_partition_map_add(&g->names, s->to.topic, NEW_NAME, (size_t)(s - all->sites),
                                 g->error);
}

static int check_named_topics(const struct translating *g)
{
    char topic[KRC_TARGET_NAME_SIZE];
    const struct krc_committed *row;
    size_t count;
    for (size_t i = 0; (row = krc_committed_at(krc_options_selection(g->options), i)) != NULL;
         i++) {
        if (row->partition != KRC_ALL_PARTITIONS)
            return krc_fail(g->error, KRC_E_INVALID,
                            "cannot translate a part of topic %s: select all its partitions",
                            row->topic);
        if (krc_partition_map_find(&g->names, row->topic, OLD_NAME) == NULL)
            return krc_fail(g->error, KRC_E_NOT_FOUND, "%s has no topic \"%s\"", g->t->name,
                            row->topic);
    }
    const char *const *pairs = krc_option_values(g->options, KRC_OPTION_MAP_TOPIC, &count);
    for (size_t i = 0; i < count; i++) {
        snprintf(topic, sizeof topic, "%.*s", (int)strcspn(pairs[i], "="), pairs[i]);
        if (krc_partition_map_find(&g->names, topic, OLD_NAME) == NULL)
            krc_admin_warn(g->source, "%s %s: %s has no offset for that topic",
                           krc_option_label(g->options, KRC_OPTION_MAP_TOPIC), topic, g->t->name);
    }
    return KRC_OK;
}

/* ---- Offsets --------------------------------------------------------------------------------- */

static int search_sites(const struct translating *g, bool of_history, krc_plan **plan)
{
    KRC_AUTO_PTR(krc_committed_list_free) krc_committed_list *rows = krc_committed_list_new();
    if (rows == NULL)
        return krc_fail_nomem(g->error, sizeof *rows);
    for (struct krc_site *s = g->t->documents.sites; s < end_of_sites(g->t); s++) {
        if (s->from.offset >= 0 && (s->role == KRC_SITE_HISTORY) == of_history &&
            translates_topic(g, s->from.topic))
            KRC_TRY(krc_committed_put_full(rows, s->place, s->from.topic, s->partition,
                                           s->from.offset, s->from.epoch, s->metadata,
                                           &s->from.topic_id, g->error));
    }
    if (krc_committed_count(rows) > 0)
        KRC_TRY(
            krc_find_in_copy(g->source, g->target, rows, g->options, of_history, plan, g->error));
    return KRC_OK;
}

/* NULL: the plan does not have the site. */
static const struct krc_migration *take_site_result(const krc_plan *plan, struct krc_site *s)
{
    const struct krc_planned *planned = krc_planned_find(plan, s->place, s->to.topic, s->partition);
    if (planned == NULL)
        return NULL;
    s->to = (struct krc_site_value){s->to.topic, planned->change.new_offset, planned->leader_epoch,
                                    planned->offset_id};
    return planned->change.migration;
}

/* 1: all were found. */
static int translate_current(struct translating *g)
{
    krc_translation *t = g->t;
    bool has_all = true;
    KRC_TRY(search_sites(g, false, &t->current));
    for (struct krc_site *s = t->documents.sites; s < end_of_sites(t); s++) {
        const struct krc_migration *found = take_site_result(t->current, s);
        if (found == NULL)
            continue;
        if (found->error_code == KRC_E_UNSUPPORTED) /* a fault of the log, and not of this offset */
            return krc_fail(g->error, found->error_code, "%s", found->evidence);
        KRC_TRY(KRC_GROW(t->rows, t->count, g->error));
        t->rows[t->count++] = (struct krc_translated){s->place, found};
        has_all &= found->verdict != KRC_VERDICT_NOT_FOUND;
        struct krc_committed row =
            krc_committed_of(s->source, s->from.topic, s->partition, s - t->documents.sites);
        if (s->role == KRC_SITE_POSITION)
            KRC_TRY(krc_committed_add(g->positions, &row, g->error));
    }
    return has_all;
}

/* Both ends of a planned batch are searched alone, and a doubt makes either earlier.  Spark would
 * take an end before the start for lost data. */
static int check_planned_batch(const struct translating *g)
{
    for (struct krc_site *end = g->t->documents.sites; end < end_of_sites(g->t); end++) {
        const struct krc_committed *row =
            krc_committed_find(g->positions, end->source, end->from.topic, end->partition);
        if (end->role != KRC_SITE_END || row == NULL)
            continue;
        const struct krc_site *start = &g->t->documents.sites[row->offset];
        if (end->to.offset < start->to.offset && end->from.offset >= start->from.offset)
            return krc_fail(
                g->error, KRC_E_MISMATCH,
                "%s: %s: in the copy, the planned batch would end at offset %lld, before its "
                "start at %lld; let the query finish that batch first",
                g->t->name, end->place, (long long)end->to.offset, (long long)start->to.offset);
    }
    if (g->t->checkpoint.unstarted != NULL)
        krc_admin_warn(g->source,
                       "%s has no sources/%s/0, so Spark will begin the planned batch at the "
                       "query's startingOffsets: translate those, too",
                       g->t->name, g->t->checkpoint.unstarted);
    return KRC_OK;
}

/* Spark keeps 100 batches and the very first offsets, whose records have often expired.  It resumes
 * at them only if somebody deletes later batches; from offset 0, it then skips nothing. */
static int translate_history(const struct translating *g)
{
    const struct krc_migration *example = NULL;
    size_t count = 0;
    KRC_TRY(search_sites(g, true, &g->t->history));
    for (struct krc_site *s = g->t->documents.sites; s < end_of_sites(g->t); s++) {
        const struct krc_migration *found = take_site_result(g->t->history, s);
        if (found == NULL || found->verdict == KRC_VERDICT_EXACT ||
            found->verdict == KRC_VERDICT_SAME)
            continue;
        if (found->error_code < 0 && found->error_code != KRC_E_NOT_FOUND)
            return krc_fail(g->error, found->error_code, "%s: %s: %s", g->t->name, s->place,
                            found->evidence);
        if (found->verdict == KRC_VERDICT_NOT_FOUND)
            s->to.offset = 0;
        example = found;
        count++;
    }
    if (example != NULL)
        krc_admin_warn(
            g->source,
            "%zu offsets of finished batches have no exact match in the copy, and get an earlier "
            "offset. Spark does not resume from them; do not rewind the query. For example, %s: %s",
            count, example->group, example->evidence);
    return KRC_OK;
}

static int translate_documents(struct translating *g, const char *to)
{
    krc_translation *t = g->t;
    if (to == NULL && krc_translation_is_directory(t))
        return krc_fail(g->error, KRC_E_INVALID,
                        "%s is a checkpoint: name a new directory for its translation", t->name);
    if (to != NULL)
        KRC_TRY(krc_check_output_path(to, t->checkpoint.path, g->error));
    for (struct krc_site *s = t->documents.sites; s < end_of_sites(t); s++) {
        KRC_TRY(rename_site(g, s));
    }
    KRC_TRY(check_named_topics(g));
    int has_all = translate_current(g);
    if (has_all <= 0)
        return has_all;
    KRC_TRY(check_planned_batch(g));
    KRC_TRY(translate_history(g));
    KRC_TRY(krc_documents_rewrite(&t->documents, g->error));
    if (to != NULL)
        KRC_TRY(krc_publish_documents(&t->documents, &t->checkpoint, to,
                                      &g->source->config->interrupt, g->error));
    t->has_output = true;
    return KRC_OK;
}

static int run_translation(krc_translation *t, krc_admin *source, krc_admin *target, const char *to,
                           const krc_options *options, krc_error *error)
{
    KRC_TRY(krc_options_check(options, "a translation", error));
    t->was_tried = true;
    t->advice = krc_advice_of(options);
    struct translating g = {
        t, source, target, options, .positions = krc_committed_list_new(), .error = error};
    int rc = g.positions == NULL ? krc_fail_nomem(error, sizeof *g.positions)
                                 : translate_documents(&g, to);
    krc_partition_map_free(&g.names);
    krc_committed_list_free(g.positions);
    return rc;
}

/* ---- The public calls ------------------------------------------------------------------------ */

static int return_translation(int rc, krc_translation **t, const krc_error *why, krc_error *error)
{
    if (rc < 0) {
        krc_translation_free(*t);
        *t = NULL;
    }
    return krc_return(rc, why, error);
}

int krc_translation_read(krc_translation **translation, const char *from, krc_error *error)
{
    krc_error why = {0};
    *translation = NULL;
    if (from == NULL)
        return krc_fail(error, KRC_E_INVALID, "no file to translate: it is NULL");
    return return_translation(read_input(translation, from, &why), translation, &why, error);
}

int krc_admin_translate(krc_admin *source, krc_admin *target, krc_translation *translation,
                        const char *to, const krc_options *options, krc_error *error)
{
    krc_error why = {0};
    if (translation == NULL)
        return krc_fail(error, KRC_E_INVALID, "nothing to translate: the translation is NULL");
    if (translation->was_tried)
        return krc_fail(error, KRC_E_STATE, "cannot translate twice: read the input again");
    return krc_return(run_translation(translation, source, target, to, options, &why), &why, error);
}

int krc_admin_translate_file(krc_admin *source, krc_admin *target, const char *from, const char *to,
                             const krc_options *options, krc_translation **translation,
                             krc_error *error)
{
    krc_error why = {0};
    KRC_TRY(krc_translation_read(translation, from, error));
    int rc = run_translation(*translation, source, target, to, options, &why);
    return return_translation(rc, translation, &why, error);
}

int krc_admin_translate_text(krc_admin *source, krc_admin *target, const char *text, size_t len,
                             const krc_options *options, krc_translation **translation,
                             krc_error *error)
{
    krc_error why = {0};
    *translation = NULL;
    if (text == NULL)
        return krc_fail(error, KRC_E_INVALID, "no text to translate: it is NULL");
    int rc = take_input_text(translation, text, len, &why);
    if (rc >= 0)
        rc = run_translation(*translation, source, target, NULL, options, &why);
    return return_translation(rc, translation, &why, error);
}
