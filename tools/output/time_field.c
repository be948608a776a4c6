/*
 * Chooses each record's time among the paths of a time field, and counts the records that have none.
 */
#include "output/time_field.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/kind.h"
#include "base/metrics/stats.h"
#include "consumer/config/config.h"
#include "output/decode/field_time.h"

#define FLAG "--time-field (partition.time.field)"

enum { TIME_PATHS_MAX = 200 }; /* the length of all paths */

/* What a record's time is.  The last three are counted. */
enum outcome { FOUND, OWN_TIME, FALLBACK, NO_FIELD, NO_TIME, OUTCOMES };

struct tally {
    long long records, reported;
    char first[300]; /* the place of the first record */
};

struct krc_time_field {
    const krc_config *config;
    const char *text;
    struct krc_paths paths; /* in their order, without "timestamp" */
    bool has_fallback;
    pthread_mutex_t mutex; /* guards the tallies */
    struct tally tallies[OUTCOMES];
};

static int parse(struct krc_paths *paths, const char *text, krc_error *error)
{
    uint8_t indexes[KRC_PATHS_MAX];
    paths->reads_times = true;
    KRC_TRY(krc_paths_take_list(paths, text, FLAG, indexes, error));
    for (int i = 0; i < paths->count; i++) {
        enum krc_path_root root = paths->list[i].root;
        if (root > KRC_PATH_HEADERS && (root != KRC_PATH_TIMESTAMP || i < paths->count - 1))
            return krc_fail(error, KRC_E_INVALID,
                            "invalid path in " FLAG " \"%s\": use a key, a value or a header; "
                            "only the last path may be timestamp",
                            paths->list[i].text);
    }
    return KRC_OK;
}

int krc_time_field_new(struct krc_time_field **field, const krc_config *config,
                       const struct krc_partitioning *levels, krc_error *error)
{
    const char *text = krc_config_text(config, "partition.time.field");
    *field = NULL;
    if (*text == '\0')
        return KRC_OK;
    if (levels == NULL || levels->by == KRC_BY_NO_TIME)
        return krc_fail(error, KRC_E_INVALID,
                        FLAG " chooses a record's directory: add --partition-by day or hour");
    if (strlen(text) > TIME_PATHS_MAX)
        return krc_fail(error, KRC_E_INVALID, FLAG " is too long: use at most %d bytes",
                        TIME_PATHS_MAX);
    struct krc_time_field *f = *field = calloc(1, sizeof *f);
    if (f == NULL)
        return krc_fail_nomem(error, sizeof *f);
    pthread_mutex_init(&f->mutex, NULL);
    f->config = config;
    f->text = text;
    KRC_TRY(parse(&f->paths, text, error));
    f->has_fallback = f->paths.of_root[KRC_PATH_TIMESTAMP] != 0;
    return KRC_OK;
}

void krc_time_field_free(struct krc_time_field *field)
{
    if (field == NULL)
        return;
    pthread_mutex_destroy(&field->mutex);
    krc_paths_free(&field->paths);
    free(field);
}

const char *krc_time_field_text(const struct krc_time_field *field)
{
    return field->text;
}

const struct krc_paths *krc_time_field_paths(const struct krc_time_field *field)
{
    return &field->paths;
}

/* Equal paths share an index, so the earlier paths are parsed into the list of the present ones. */
int krc_time_field_extends(const char *now, const char *earlier, krc_error *error)
{
    struct krc_paths both = {0};
    uint8_t indexes[KRC_PATHS_MAX];
    krc_error why;
    int rc = parse(&both, now, &why), present = both.count;
    int count = rc < 0 ? rc : krc_paths_take_list(&both, earlier, FLAG, indexes, &why);
    bool extends = count > 0 && both.count == present;
    for (int i = 1; i < count; i++)
        extends &= indexes[i - 1] <= indexes[i];
    krc_paths_free(&both);
    return count == KRC_E_NOMEM ? krc_fail(error, count, "%s", why.message) : extends;
}

/* ---- Records --------------------------------------------------------------------------------- */

/* Returns the field's enum krc_field_state, and sets its time, or -1.  The epoch counts as null,
 * because Debezium writes it for the columns of a deleted row. */
static int find_time(struct krc_field_finder *finder, int path, enum krc_sorting sorting,
                     int64_t *time_ms, krc_error *error)
{
    int state = krc_finder_find(finder, path, error);
    const struct krc_field_value *field = krc_finder_field(finder, path);
    *time_ms = state == KRC_FIELD_HAS_VALUE ? krc_time_of_field(field) : -1;
    if (state != KRC_FIELD_HAS_VALUE || *time_ms > 0 || sorting == KRC_SORTING_WITH_NULL ||
        !krc_is_epoch(field))
        return state;
    *time_ms = -1;
    return KRC_FIELD_IS_NULL;
}

/* Returns an enum outcome, and sets the time, or -1.  A field that is null excuses the absence of the
 * others, which may be its other names. */
static int choose_time(const struct krc_time_field *field, struct krc_field_finder *finder,
                       enum krc_sorting sorting, int64_t *time_ms, krc_error *error)
{
    unsigned seen = 0;
    for (int i = 0; i < field->paths.count - field->has_fallback; i++) {
        int state = find_time(finder, i, sorting, time_ms, error);
        KRC_TRY(state);
        if (*time_ms >= 0)
            return FOUND;
        seen |= 1U << state;
    }
    bool is_unusable = seen & (1U << KRC_FIELD_IS_UNREADABLE | 1U << KRC_FIELD_HAS_VALUE);
    bool is_missing = (seen & 1U << KRC_FIELD_IS_MISSING) && !(seen & 1U << KRC_FIELD_IS_NULL);
    if (finder->record->value.data == NULL || (!is_unusable && !is_missing))
        return OWN_TIME;
    return field->has_fallback ? FALLBACK : is_unusable ? NO_TIME : NO_FIELD;
}

static void count(struct krc_time_field *field, enum outcome outcome,
                  const struct krc_topic_partition *place, int64_t offset)
{
    struct tally *t = &field->tallies[outcome];
    if (outcome != FALLBACK)
        krc_stats_count(field->config->stats, place->topic, place->partition, KRC_STAT_WRONG_VALUES,
                        1);
    pthread_mutex_lock(&field->mutex);
    if (t->records++ == 0)
        snprintf(t->first, sizeof t->first, "offset %lld of %s-%d", (long long)offset, place->topic,
                 (int)place->partition);
    pthread_mutex_unlock(&field->mutex);
}

int krc_time_field_read(struct krc_time_field *field, struct krc_field_decoder *decoder,
                        const struct krc_topic_partition *place, const struct krc_slice *slice,
                        bool is_repeated, enum krc_sorting sorting, int64_t *times_ms,
                        krc_error *error)
{
    struct krc_field_finder finder;
    int outcome = FOUND;
    krc_finder_open(&finder, &field->paths, decoder);
    for (const struct krc_record *r = slice->begin; outcome >= 0 && r < slice->end;
         r++, times_ms++) {
        krc_finder_move(&finder, place, r);
        outcome = choose_time(field, &finder, sorting, times_ms, error);
        if (outcome != FOUND && (outcome <= FALLBACK || sorting != KRC_SORTING_WITH_NULL))
            *times_ms = r->timestamp_ms;
        if (outcome >= FALLBACK && !is_repeated)
            count(field, (enum outcome)outcome, place, r->offset);
    }
    krc_finder_close(&finder);
    return outcome < 0 ? outcome : KRC_OK;
}

static void report(struct krc_time_field *field, enum outcome outcome, bool is_running)
{
    struct tally *t = &field->tallies[outcome];
    char text[900];
    pthread_mutex_lock(&field->mutex);
    long long records = t->records;
    bool is_due = records > t->reported && (!is_running || records >= 10 * t->reported);
    t->reported = is_due ? records : t->reported;
    pthread_mutex_unlock(&field->mutex);
    if (!is_due)
        return;
    snprintf(text, sizeof text,
             "%s%lld record%s no %s %s, first at %s; such records go to the directory "
             "of their own timestamp%s",
             is_running ? "so far, " : "", records, records == 1 ? " has" : "s have",
             outcome == NO_FIELD ? "field" : "usable time in", field->text, t->first,
             outcome == FALLBACK
                 ? ""
                 : ": for later ones, add a path to --time-field, such as a field's new name; if "
                   "that directory is right, add timestamp as the last path");
    struct krc_event note =
        krc_note_event(outcome == FALLBACK ? KRC_KIND_REMARK : KRC_KIND_NO_TIME, "", text);
    field->config->note(field->config->note_arg, &note);
}

void krc_time_field_report(struct krc_time_field *field, bool is_running)
{
    for (enum outcome outcome = FALLBACK; field != NULL && outcome < OUTCOMES; outcome++)
        report(field, outcome, is_running);
}

/* ---- The check of a new output --------------------------------------------------------------- */

int krc_time_sample_add(struct krc_time_sample *sample, struct krc_field_finder *finder,
                        krc_error *error)
{
    int64_t time_ms;
    if (finder->paths->list[0].root == KRC_PATH_TIMESTAMP)
        return sample->has_time = true;
    int state = find_time(finder, 0, KRC_SORTING_CURRENT, &time_ms, error);
    KRC_TRY(state);
    if (finder->record->value.data != NULL) /* a tombstone needs no time */
        sample->states |= 1U << state;
    return sample->has_time |= time_ms >= 0;
}

int krc_time_sample_check(const struct krc_time_sample *sample, const struct krc_time_field *field,
                          krc_error *error)
{
    static const struct {
        enum krc_field_state state;
        const char *lack, *advice;
    } causes[] = {
        {KRC_FIELD_HAS_VALUE, "a usable time in ",
         "see its values with krc read --columns; a number of days needs a schema that says so"},
        {KRC_FIELD_IS_MISSING, "", "check its spelling; krc read -J -c 1 shows a record"},
        {KRC_FIELD_IS_UNREADABLE, "", "krc cannot read the data, so check its type in --decode"},
    };
    for (size_t i = 0; !sample->has_time && i < sizeof causes / sizeof *causes; i++)
        if (sample->states & 1U << causes[i].state)
            return krc_fail(error, KRC_E_INVALID,
                            "neither the first nor the newest records have %s%s, the first path of "
                            "--time-field: %s; if only later records have it, add -X "
                            "record.filter.check.paths=false",
                            causes[i].lack, field->paths.list[0].text, causes[i].advice);
    return KRC_OK;
}
