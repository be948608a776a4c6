/*
 * Finds the times and the fields of records, numbers their directories, and names those.
 */
#include "output/placement.h"

#include <stdatomic.h>
#include <stdio.h>

#include "base/hash.h"
#include "base/metrics/stats.h"
#include "base/random.h"
#include "base/vec.h"
#include "output/decode/unreadable.h"
#include "output/hive_value.h"
#include "output/letter_case.h"
#include "util/cleanup.h"

enum {
    NO_PERIOD = -1,
    ENTRY_MAX = 255, /* the longest name that file systems and MinIO allow for one directory */
    VALUE_ROOM_MIN = 16,
    DIRECTORIES_PER_VALUE = 10,
    DIRECTORIES_MAX = 100'000,
};

/* Why a field that is not null gets no directory of its own. */
enum lack { UNREADABLE, UNFIT, LACKS };

struct krc_placement {
    const struct krc_output *out;
    const struct krc_partitioning *levels;
    size_t value_max[KRC_DIRECTORY_LEVELS_MAX]; /* by the length of each level's name */
    bool escapes_case;
    uint64_t salt; /* so that no producer can choose values whose hashes collide */
    _Atomic(long long) lacking[LACKS];
    atomic_bool has_warned;
};

/* The key is a period, and then each field's value with a slash. */
struct krc_numbered_directory {
    int32_t number;
    uint32_t len;
    char key[];
};

static int32_t period_in(const struct krc_numbered_directory *directory)
{
    int32_t period;
    memcpy(&period, directory->key, sizeof period);
    return period;
}

/* ---- Reports --------------------------------------------------------------------------------- */

static void send_note(const struct krc_placement *p, enum krc_kind kind, const char *topic,
                      const char *text)
{
    const struct krc_event note = krc_note_event(kind, topic, text);
    p->out->config->note(p->out->config->note_arg, &note);
}

static void report_lack(const struct krc_placement *p, enum lack lack, long long records,
                        const char *example)
{
    char text[900];
    snprintf(text, sizeof text,
             "%lld record%s went to a directory NAME=" KRC_NO_HIVE_VALUE "%s: %s", records,
             records == 1 ? "" : "s", example,
             lack == UNREADABLE
                 ? "krc cannot read the field of --partition-by in such data; check --decode"
                 : "the field of --partition-by is too long, or an object or an array");
    send_note(p, lack == UNREADABLE ? KRC_KIND_NULL_ROWS : KRC_KIND_REMARK, "", text);
}

/* A follower may never end, so it reports whenever a count has grown tenfold.  The message has no part
 * of the data, which may have fields that must not be shown. */
static void count_lack(struct krc_placement *p, enum lack lack, const struct krc_field_finder *f)
{
    char example[400];
    long long records = ++p->lacking[lack];
    if (lack == UNREADABLE)
        krc_stats_count(p->out->config->stats, f->place->topic, f->place->partition,
                        KRC_STAT_WRONG_VALUES, 1);
    if (records > 1 && (!p->out->options.follow || !krc_is_power_of_ten(records)))
        return;
    snprintf(example, sizeof example, " so far, last at offset %lld of %s-%d",
             (long long)f->record->offset, f->place->topic, (int)f->place->partition);
    report_lack(p, lack, records, example);
}

/* Only the directories of one period count, because late records bring the same values again. */
void krc_directories_review(const struct krc_directories *d)
{
    int64_t allowed = d->sink->output->config->partition_values_max, values = 0;
    char text[600];
    if ((int64_t)d->count <= allowed)
        return;
    for (size_t i = 0; i < d->count; i++)
        values += period_in(d->list[i]) == period_in(d->list[d->count / 2]);
    if (values <= allowed || atomic_exchange(&d->placement->has_warned, true))
        return;
    snprintf(text, sizeof text,
             "a commit of %s-%d writes files for %lld values of --partition-by, and so many files "
             "make queries slow: replay to a new target with a field that has fewer values, or "
             "accept them with a higher partition.values.max",
             d->sink->place->topic, (int)d->sink->place->partition, (long long)values);
    send_note(d->placement, KRC_KIND_SMALL_FILES, d->sink->place->topic, text);
}

/* ---- Beginning and end ----------------------------------------------------------------------- */

int krc_placement_new(struct krc_placement **placement, const struct krc_output *out,
                      krc_error *error)
{
    const struct krc_partitioning *levels = out->partitioning;
    *placement = NULL;
    if (levels == NULL)
        return KRC_OK;
    struct krc_placement *p = *placement = calloc(1, sizeof *p);
    if (p == NULL)
        return krc_fail_nomem(error, sizeof *p);
    p->out = out;
    p->levels = levels;
    if (levels->paths.count == 0)
        return KRC_OK;
    for (int i = 0; i < levels->count; i++)
        p->value_max[i] = ENTRY_MAX - strlen(levels->levels[i].name) - strlen("=");
    int ignores_case = krc_disk_ignores_case(out, error);
    KRC_TRY(ignores_case);
    p->escapes_case = ignores_case;
    return krc_random_seed(&p->salt, error);
}

void krc_placement_free(struct krc_placement *p)
{
    for (enum lack lack = 0; p != NULL && lack < LACKS; lack++)
        if (p->lacking[lack] > 1)
            report_lack(p, lack, p->lacking[lack], "");
    free(p);
}

/* The fields share the room equally, and it is the same in all partitions.  So a value's directory
 * depends on nothing else in the record. */
int krc_directories_open(struct krc_directories *d, struct krc_placement *p,
                         const struct krc_sink *sink, krc_error *error)
{
    static const char longest_rest[] = "/-2147483647.h2147483647.00000000000000000000.jsonl.zst";
    *d = (struct krc_directories){p, .sink = sink};
    int64_t room = KRC_PLACED_NAME_MAX, fields = 0;
    for (int i = 0; p != NULL && i < p->levels->count; i++) {
        const struct krc_directory_level *level = &p->levels->levels[i];
        fields += level->path != NULL;
        room -=
            (int64_t)(strlen(level->name) + strlen(level->path != NULL ? "=/" : "=2027-01-09/"));
    }
    if (fields == 0)
        return KRC_OK;
    room -= (int64_t)(2 * strlen(sink->place->topic) + strlen(longest_rest));
    if (room / fields < VALUE_ROOM_MIN)
        return krc_fail(error, KRC_E_INVALID,
                        "the names of the files of %s leave no room for the values of "
                        "--partition-by: use fewer levels, or shorter names",
                        sink->place->topic);
    d->value_max = (size_t)(room / fields);
    return KRC_OK;
}

void krc_directories_clear(struct krc_directories *d)
{
    free(d->list);
    krc_index_free(&d->index);
    krc_arena_free(&d->arena);
    *d = (struct krc_directories){d->placement, d->sink, .value_max = d->value_max};
}

/* ---- Numbers --------------------------------------------------------------------------------- */

bool krc_directories_are_full(const struct krc_directories *d)
{
    int64_t allowed = d->sink->output->config->partition_values_max;
    return (int64_t)d->count >= krc_least(DIRECTORIES_PER_VALUE * allowed, DIRECTORIES_MAX);
}

/* Returns the number of a key, after which there must be room for eight bytes. */
static int number_of(struct krc_directories *d, char *key, size_t len, krc_error *error)
{
    uint64_t hash = d->placement->salt;
    struct krc_numbered_directory *found;
    memset(key + len, 0, sizeof hash);
    for (size_t at = 0; at < len; at += sizeof hash)
        hash = krc_hash_mix(hash, krc_be64((const uint8_t *)key + at));
    for (; (found = krc_index_find(&d->index, hash)) != NULL; hash++)
        if (found->len == len && memcmp(found->key, key, len) == 0)
            return found->number;
    KRC_TRY(KRC_GROW(d->list, d->count, error));
    if ((found = krc_arena_take(&d->arena, sizeof *found + len + 1)) == NULL)
        return krc_fail_nomem(error, len);
    found->number = (int32_t)d->count;
    found->len = (uint32_t)len;
    memcpy(found->key, key, len);
    KRC_TRY(krc_index_put(&d->index, hash, found, error));
    d->list[d->count++] = found;
    return found->number;
}

/* ---- Records --------------------------------------------------------------------------------- */

/* Returns the value's length, or 0 if the field has none.  `lacks` gets a bit for the reason. */
static int put_field(const struct krc_directories *d, struct krc_field_finder *finder, int level,
                     char *to, unsigned *lacks, krc_error *error)
{
    const struct krc_placement *p = d->placement;
    int path = (int)(p->levels->levels[level].path - p->levels->paths.list);
    int state = krc_finder_find(finder, path, error);
    struct krc_bytes text;
    size_t len = 0;
    KRC_TRY(state);
    if (state != KRC_FIELD_HAS_VALUE) {
        *lacks |= (unsigned)(state == KRC_FIELD_IS_UNREADABLE) << UNREADABLE;
        return 0;
    }
    if (!krc_is_container(&krc_finder_field(finder, path)->value)) {
        KRC_TRY(krc_finder_text(finder, path, &text, error));
        if (krc_is_hive_null(text))
            return 0;
        size_t max = d->value_max < p->value_max[level] ? d->value_max : p->value_max[level];
        len = krc_put_hive_value(to, max, text, p->escapes_case);
    }
    *lacks |= (unsigned)(len == 0) << UNFIT;
    return (int)len;
}

/* Returns the number of the directory of the finder's record. */
static int place_record(struct krc_directories *d, struct krc_field_finder *finder, int32_t period,
                        krc_error *error)
{
    const struct krc_partitioning *levels = d->placement->levels;
    char key[KRC_PLACED_NAME_MAX + KRC_HIVE_VALUE_SLACK];
    char *end = (char *)memcpy(key, &period, sizeof period) + sizeof period;
    unsigned lacks = 0;
    for (int i = 0; i < levels->count; i++) {
        if (levels->levels[i].path == NULL)
            continue;
        int len = put_field(d, finder, i, end, &lacks, error);
        KRC_TRY(len);
        end = len > 0 ? end + len : stpcpy(end, KRC_NO_HIVE_VALUE);
        *end++ = '/';
    }
    if (lacks != 0 && d->sink->only_file == NULL) /* else the record was counted before */
        count_lack(d->placement, lacks & 1U << UNREADABLE ? UNREADABLE : UNFIT, finder);
    return number_of(d, key, (size_t)(end - key), error);
}

/* A timestamp is not usable if it is missing or beyond the year 9999, as those in microseconds are. */
static int32_t period_of(const struct krc_partitioning *levels, enum krc_sorting sorting,
                         int64_t time_ms)
{
    int64_t hour = time_ms / 3600000, day = hour / 24;
    if (time_ms < 0 || day > KRC_LAST_DAY)
        return sorting == KRC_SORTING_WITH_NULL ? NO_PERIOD : 0;
    return (int32_t)(levels->by == KRC_BY_DAY ? day : hour);
}

int krc_choose_periods(const struct krc_sink *sink, const struct krc_slice *slice,
                       int32_t periods[KRC_SLICE_RECORDS], krc_error *error)
{
    const struct krc_output *out = sink->output;
    if (out->partitioning == NULL || out->partitioning->by == KRC_BY_NO_TIME) {
        memset(periods, 0, krc_slice_count(slice) * sizeof *periods);
        return KRC_OK;
    }
    bool is_repeated = sink->only_file != NULL;
    enum krc_sorting sorting = is_repeated ? sink->only_file->sorting : KRC_SORTING_CURRENT;
    int64_t times_ms[KRC_SLICE_RECORDS];
    if (out->time_field != NULL)
        KRC_TRY(krc_time_field_read(out->time_field, out->decoder, sink->place, slice, is_repeated,
                                    sorting, times_ms, error));
    for (size_t i = 0; i < krc_slice_count(slice); i++)
        periods[i] =
            period_of(out->partitioning, sorting,
                      out->time_field != NULL ? times_ms[i] : slice->begin[i].timestamp_ms);
    return KRC_OK;
}

int krc_directories_choose(struct krc_directories *d, const struct krc_slice *slice,
                           int32_t numbers[KRC_SLICE_RECORDS], krc_error *error)
{
    const struct krc_output *out = d->sink->output;
    const struct krc_partitioning *levels = out->partitioning;
    if (levels == NULL || levels->paths.count == 0)
        return KRC_OK;
    KRC_AUTO(krc_finder_close) struct krc_field_finder finder;
    krc_finder_open(&finder, &levels->paths, out->decoder);
    finder.hides_dropped = true;
    for (const struct krc_record *r = slice->begin; r < slice->end; r++, numbers++) {
        krc_finder_move(&finder, d->sink->place, r);
        KRC_TRY(*numbers = place_record(d, &finder, *numbers, error));
    }
    return KRC_OK;
}

/* ---- Names ----------------------------------------------------------------------------------- */

static int put_time(char *text, const struct krc_partitioning *levels, enum krc_directory_kind kind,
                    int32_t period)
{
    if (period == NO_PERIOD)
        return sprintf(text, "__HIVE_DEFAULT_PARTITION__/");
    struct krc_date date = krc_date_of(levels->by == KRC_BY_HOUR ? period / 24 : period);
    if (kind == KRC_DIRECTORY_OF_DATE)
        return sprintf(text, "%04d-%02d-%02d/", date.year, date.month, date.day);
    return sprintf(text, "%02d/",
                   kind == KRC_DIRECTORY_OF_YEAR    ? date.year
                   : kind == KRC_DIRECTORY_OF_MONTH ? date.month
                   : kind == KRC_DIRECTORY_OF_DAY   ? date.day
                                                    : (int)period % 24);
}

void krc_directories_name(const struct krc_directories *d, int32_t number,
                          char text[KRC_PLACED_NAME_MAX + 1])
{
    const struct krc_partitioning *levels = d->sink->output->partitioning;
    int32_t period = d->count > 0 ? period_in(d->list[number]) : number;
    const char *values = d->count > 0 ? d->list[number]->key + sizeof period : "";
    *text = '\0';
    for (int i = 0; levels != NULL && i < levels->count; i++) {
        const struct krc_directory_level *level = &levels->levels[i];
        text = stpcpy(stpcpy(text, level->name), "=");
        int len = level->path == NULL ? put_time(text, levels, level->kind, period)
                                      : sprintf(text, "%.*s/", (int)strcspn(values, "/"), values);
        text += len;
        values += level->path != NULL ? len : 0;
    }
}
