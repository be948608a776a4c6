/*
 * Reads and writes the records that describe the runs of a backup.
 *
 * A record is never changed, because tools that copy only new or resized files would miss that.
 */
#include "backup/points/run_record.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "archive/sealed.h"
#include "backup/points/point.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/vec.h"

enum { SILENCE_MS = 30 * KRC_RUN_RECORD_EVERY_MS, RECORDS_LISTED = 100, NAMES_PER_PAGE = 1000 };

/* ---- Losses ---------------------------------------------------------------------------------- */

int krc_loss_tally_put(struct krc_loss_tally *t, struct krc_tallied_loss loss, krc_error *error)
{
    const size_t *at = krc_partition_map_find(&t->by_name, loss.topic, loss.partition);
    if (at != NULL) {
        loss.topic = t->rows[*at].topic;
        t->rows[*at] = loss;
        return KRC_OK;
    }
    if (loss.offsets <= 0)
        return KRC_OK;
    KRC_TRY(krc_arena_keep(&t->names, &loss.topic, loss.topic, error));
    KRC_TRY(KRC_GROW(t->rows, t->count, error));
    KRC_TRY(krc_partition_map_add(&t->by_name, loss.topic, loss.partition, t->count, error));
    t->rows[t->count++] = loss;
    return KRC_OK;
}

int64_t krc_loss_tally_of(const struct krc_loss_tally *t, const struct krc_tallied_loss *key)
{
    const size_t *at = krc_partition_map_find(&t->by_name, key->topic, key->partition);
    return at != NULL && t->rows[*at].history == key->history ? t->rows[*at].offsets : 0;
}

void krc_loss_tally_free(struct krc_loss_tally *t)
{
    free(t->rows);
    krc_partition_map_free(&t->by_name);
    krc_arena_free(&t->names);
    *t = (struct krc_loss_tally){0};
}

/* ---- Fields ---------------------------------------------------------------------------------- */

#define NUMBER_FIELD(name, member) {name, offsetof(struct krc_run_record, member), FIELD_REQUIRED}
#define LATER_FIELD(name, member, presence) \
    {name, offsetof(struct krc_run_record, member), presence}

static const struct {
    const char *name;
    size_t at;
    enum { FIELD_REQUIRED, FIELD_OPTIONAL, FIELD_UNLESS_ZERO } presence;
} number_fields[] = {
    NUMBER_FIELD("written", written_ms),
    NUMBER_FIELD("begun", begun_ms),
    NUMBER_FIELD("ended", ended_ms),
    NUMBER_FIELD("process", process),
    NUMBER_FIELD("point", point),
    NUMBER_FIELD("confirmed", confirmed_ms),
    NUMBER_FIELD("oldestPoint", oldest_point),
    NUMBER_FIELD("files", size.files),
    NUMBER_FIELD("bytes", size.bytes),
    NUMBER_FIELD("measured", size.measured_ms),
    LATER_FIELD("checked", checked_ms, FIELD_OPTIONAL),
    LATER_FIELD("lossTime", loss_ms, FIELD_OPTIONAL),
    LATER_FIELD("lastingBytes", size.lasting_bytes, FIELD_OPTIONAL),
    LATER_FIELD("mended", mended_ms, FIELD_UNLESS_ZERO),
    LATER_FIELD("passBegun", pass.begun_ms, FIELD_UNLESS_ZERO),
    LATER_FIELD("passPosition", pass.position, FIELD_UNLESS_ZERO),
    LATER_FIELD("baseFiles", growth.base.files, FIELD_UNLESS_ZERO),
    LATER_FIELD("baseBytes", growth.base.bytes, FIELD_UNLESS_ZERO),
    LATER_FIELD("baseMeasured", growth.base.measured_ms, FIELD_UNLESS_ZERO),
    LATER_FIELD("mature", growth.is_mature, FIELD_UNLESS_ZERO),
    LATER_FIELD("diskFull", growth.full_ms, FIELD_UNLESS_ZERO),
};
enum { NUMBER_FIELDS = sizeof number_fields / sizeof *number_fields };

static int64_t *number_field(struct krc_run_record *r, size_t i)
{
    return (int64_t *)(void *)((char *)r + number_fields[i].at);
}

static const char *const failure_causes[] = {
    [KRC_FAILED_RUN] = "run", [KRC_FAILED_ARCHIVE] = "archive", [KRC_FAILED_POINT] = "point"};

static void print_run_record(struct krc_run_record *r, struct krc_strbuf *head)
{
    for (size_t i = 0; i < NUMBER_FIELDS; i++)
        if (number_fields[i].presence != FIELD_UNLESS_ZERO || *number_field(r, i) != 0)
            krc_build(head, "\"%s\":%lld,", number_fields[i].name, (long long)*number_field(r, i));
    krc_build(head, "\"machine\":");
    krc_build_json(head, r->machine);
    krc_build(head, ",\"failure\":");
    krc_build_json(head, r->failure);
    krc_build(head, ",\"cause\":\"%s\",\"loss\":", failure_causes[r->cause]);
    krc_build_json(head, r->loss);
    krc_build(head, ",\"damage\":[");
    for (size_t i = 0; i < r->damage.count; i++)
        krc_damage_print(&r->damage.ranges[i], head);
    krc_build(head, "],\"losses\":[");
    for (size_t i = 0; i < r->reported.count; i++) {
        const struct krc_tallied_loss *loss = &r->reported.rows[i];
        krc_build_comma(head);
        krc_build(head, "{\"topic\":");
        krc_build_json(head, loss->topic);
        krc_build(head, ",\"partition\":%d,\"history\":%d,\"offsets\":%lld}", (int)loss->partition,
                  (int)loss->history, (long long)loss->offsets);
    }
    krc_build(head, "]");
}

/* Records of 0.3.0 lack these.  Their failures name the repair if that is the cure. */
static void parse_optional_fields(struct krc_run_record *r, const struct krc_json *head)
{
    const char *cause = krc_json_text_of(head, "cause"), *loss = krc_json_text_of(head, "loss");
    if (cause == NULL && strstr(r->failure, " repair") != NULL)
        r->cause = KRC_FAILED_ARCHIVE;
    for (enum krc_failure_cause i = 0; cause != NULL && i <= KRC_FAILED_POINT; i++)
        if (strcmp(cause, failure_causes[i]) == 0)
            r->cause = i;
    snprintf(r->loss, sizeof r->loss, "%s", loss != NULL ? loss : "");
    if (r->pass.position > UINT16_MAX)
        r->pass.position = 0;
}

/* 0: it is not valid. */
static int parse_run_record(struct krc_run_record *r, const struct krc_json *head, krc_error *error)
{
    const char *machine = krc_json_text_of(head, "machine");
    const char *failure = krc_json_text_of(head, "failure");
    if (machine == NULL || failure == NULL)
        return 0;
    snprintf(r->machine, sizeof r->machine, "%s", machine);
    snprintf(r->failure, sizeof r->failure, "%s", failure);
    for (size_t i = 0; i < NUMBER_FIELDS; i++) {
        int64_t number = krc_json_natural_of(head, number_fields[i].name, INT64_MAX);
        if (number < 0 && number_fields[i].presence == FIELD_REQUIRED)
            return 0;
        *number_field(r, i) = krc_greatest(number, 0);
    }
    for (const struct krc_json *one = krc_json_items(krc_json_member(head, "losses")); one != NULL;
         one = one->next) {
        const struct krc_tallied_loss loss = {
            krc_json_text_of(one, "topic"),
            (int32_t)krc_json_natural_of(one, "partition", INT32_MAX),
            (int32_t)krc_json_natural_of(one, "history", INT32_MAX),
            krc_json_natural_of(one, "offsets", INT64_MAX)};
        if (loss.topic == NULL)
            return 0;
        KRC_TRY(krc_loss_tally_put(&r->reported, loss, error));
    }
    parse_optional_fields(r, head);
    return krc_damage_parse(&r->damage, krc_json_member(head, "damage"), error);
}

void krc_run_record_free(struct krc_run_record *r)
{
    krc_loss_tally_free(&r->reported);
    krc_damage_free(&r->damage);
    *r = (struct krc_run_record){0};
}

/* ---- The series ------------------------------------------------------------------------------ */

/* Leaves only records in the listing, the newest first.  A stray file must not stop a backup. */
static int list_run_records(struct krc_storage *s, struct krc_listing *l, krc_error *error)
{
    size_t count = 0;
    *l = (struct krc_listing){KRC_LIST_FILES, KRC_RUNS, .enough = RECORDS_LISTED};
    KRC_TRY(krc_storage_list(s, l, error));
    for (size_t i = 0; i < l->count; i++)
        if (krc_series_number(KRC_RUNS, l->entries[i].name) > 0)
            l->entries[count++] = l->entries[i];
    l->count = count;
    return KRC_OK;
}

/* 0: it is gone. */
static int read_named_record(struct krc_run_record *r, struct krc_storage *s, const char *name,
                             krc_error *error)
{
    struct krc_buffer text = {0};
    struct krc_json *head;
    int rc = krc_sealed_get(s, name, &text, &head, error);
    if (rc == KRC_E_CORRUPT || (rc > 0 && (rc = parse_run_record(r, head, error)) == 0))
        rc = krc_fail(error, KRC_E_CORRUPT,
                      "%s/%s is damaged, so the result of the last run is unknown: back up again",
                      s->location, name);
    krc_json_free(head);
    krc_buffer_free(&text);
    return rc;
}

/* A running backup may replace the record that was listed. */
int krc_run_record_read(struct krc_run_record *r, struct krc_storage *s, krc_error *error)
{
    int rc = 0;
    *r = (struct krc_run_record){0};
    for (size_t listed = 1, turn = 0; rc == 0 && listed > 0 && turn < 3; turn++) {
        struct krc_listing l;
        rc = list_run_records(s, &l, error);
        if ((listed = l.count) > 0 && rc >= 0)
            rc = read_named_record(r, s, l.entries[0].name, error);
        krc_listing_free(&l);
    }
    if (rc < 0)
        krc_run_record_free(r);
    return rc;
}

struct record_change {
    struct krc_storage *storage;
    struct krc_listing listed;
    struct krc_strbuf head;
};

static int put_next_record(const struct record_change *c, krc_error *error)
{
    int64_t number =
        c->listed.count > 0 ? krc_series_number(KRC_RUNS, c->listed.entries[0].name) : 0;
    int rc = 0;
    while (rc == 0) /* another member may have taken the number */
        rc = krc_sealed_put(c->storage, krc_series_name(KRC_RUNS, ++number).text, &c->head, "",
                            KRC_IF_ABSENT, error);
    return rc;
}

/* The record before stays, for whoever is reading it.  A failure to remove one only costs space. */
static int take_record_step(void *arg, size_t index, krc_error *error)
{
    const struct record_change *c = arg;
    krc_error ignored;
    if (index == 0)
        return put_next_record(c, error);
    (void)c->storage->ops->remove(c->storage, c->listed.entries[index].name, &ignored);
    return KRC_OK;
}

int krc_run_record_write(struct krc_run_record *r, struct krc_storage *s, krc_error *error)
{
    struct record_change c = {.storage = s};
    r->written_ms = krc_now_ms();
    print_run_record(r, &c.head);
    int rc = list_run_records(s, &c.listed, error);
    if (rc >= 0)
        rc = krc_storage_run_each(s, c.listed.count > 0 ? c.listed.count : 1, take_record_step, &c,
                                  error);
    krc_listing_free(&c.listed);
    krc_strbuf_free(&c.head);
    if (rc < 0)
        krc_error_in(error, "cannot record the state of the backup");
    return rc < 0 ? rc : KRC_OK;
}

/* ---- Whether it runs ------------------------------------------------------------------------- */

/* Containers may share a host's name, but not the meaning of a process id. */
static void name_machine(char *text, size_t size)
{
    char host[80] = "", space[64] = "";
    (void)gethostname(host, sizeof host - 1);
    (void)!readlink("/proc/self/ns/pid", space, sizeof space - 1);
    snprintf(text, size, "%s %s", host, space);
}

static bool was_run_killed(const struct krc_run_record *r)
{
    char machine[sizeof r->machine];
    if (r->written_ms == 0 || r->ended_ms > 0)
        return false;
    name_machine(machine, sizeof machine);
    return krc_now_ms() - r->written_ms > SILENCE_MS ||
           (strcmp(machine, r->machine) == 0 && r->process > 0 && r->process <= INT32_MAX &&
            kill((pid_t)r->process, 0) != 0 && errno == ESRCH);
}

bool krc_run_note_kill(struct krc_run_record *r)
{
    if (!was_run_killed(r))
        return false;
    snprintf(r->failure, sizeof r->failure,
             "it was killed, or its machine has stopped; the next run continues it");
    r->cause = KRC_FAILED_RUN;
    return true;
}

void krc_run_record_begin(struct krc_run_record *r)
{
    krc_run_note_kill(r);
    name_machine(r->machine, sizeof r->machine);
    r->process = getpid();
    r->begun_ms = krc_now_ms();
    r->ended_ms = r->mended_ms = 0;
}

int krc_archive_measure(struct krc_archive_size *size, struct krc_storage *s, int pages_max,
                        krc_error *error)
{
    struct krc_archive_size sum = {.measured_ms = krc_now_ms()};
    char after[KRC_FILE_NAME_MAX] = "";
    for (int page = 0; page < pages_max; page++) {
        struct krc_listing l = {KRC_LIST_FILES, "", page > 0 ? after : NULL,
                                .enough = NAMES_PER_PAGE};
        int rc = krc_storage_list(s, &l, error);
        size_t count = l.count;
        for (size_t i = 0; i < count; i++) {
            sum.bytes += l.entries[i].bytes;
            if (!krc_has_prefix(l.entries[i].name, KRC_RUNS))
                sum.lasting_bytes += l.entries[i].bytes;
        }
        sum.files += (int64_t)count;
        snprintf(after, sizeof after, "%s", count > 0 ? l.entries[count - 1].name : "");
        krc_listing_free(&l);
        KRC_TRY(rc);
        if (count < NAMES_PER_PAGE) {
            *size = sum;
            break;
        }
    }
    return KRC_OK;
}
