/*
 * Writes and reads the report file of a migration.
 *
 * A line is
 *     {"group":…,"from":…,"to":…,"toGroup":…,"topic":…,"toTopic":…,             which partition
 *      "topicId":…,"toTopicId":…,"partition":…,"fromOffset":…,
 *      "toOffset":…,"verdict":…,"committed":…,                                  what became of it
 *      "recordOffset":…,"before":…,"after":…,"byNeighbours":…,"timestampsLeftOut":…,"again":…,
 *      "againUncommitted":…,"missing":…,"notCopied":…,"extra":…,"incomplete":…,
 *      "aborted":…,                                                             unless it is 0
 *      "passed":…,                                                              unless none is passed
 *      "previousOffset":…,"previousLeaderEpoch":…,"previousMetadata":…,          for an undo
 *      "evidence":…,"version":1}                                                why
 * and is found again by its beginning.  Of several the last one counts.  "toTopic" is there where
 * it is another name.  Earlier releases did not write "againUncommitted" to "previousMetadata".
 * Without "previousOffset", it is not known what the target had.  An undo appends the beginning of
 * a line with "toOffset":null,"committed":false,"undo":true.  A line without a version is of
 * version 1.  It comes last, because earlier releases, too, find a line by its beginning.
 */
#include "migrate/match/report.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/base64.h"
#include "base/bytes.h"
#include "util/cleanup.h"
#include "util/commit_metadata.h"
#include "base/decimal.h"
#include "base/json.h"
#include "util/json_string.h"
#include "base/names.h"
#include "base/system.h"
#include "base/topic_partition.h"
#include "base/uuid.h"
#include "migrate/match/settings.h"

#define MAX_REPORT_BYTES (1 << 30)
#define REPORT_BUFFER_BYTES (64 << 10)
#define RECALLED "an earlier run has committed it, and this run has not checked the target again"
#define REPORT_VERSION "1"
#define LINE_END ",\"version\":" REPORT_VERSION "}"

/* ---- Lines ----------------------------------------------------------------------------------- */

/* Texts are compared by their addresses. */
static bool is_same_context(const struct krc_line_context *a, const struct krc_line_context *b)
{
    return a != NULL && a->to_group == b->to_group &&
           a->previous.is_known == b->previous.is_known &&
           a->previous.offset == b->previous.offset &&
           a->previous.leader_epoch == b->previous.leader_epoch &&
           a->previous.metadata == b->previous.metadata &&
           krc_uuid_equal(&a->topic_id, &b->topic_id) &&
           krc_uuid_equal(&a->to_topic_id, &b->to_topic_id);
}

int krc_report_set_context(struct krc_report *report, const struct krc_line_context **kept,
                           const struct krc_line_context *context, krc_error *error)
{
    if (!is_same_context(report->newest_context, context)) {
        void *copy = krc_arena_take(&report->texts, sizeof *context);
        if (copy == NULL)
            return krc_fail_nomem(error, sizeof *context);
        report->newest_context = memcpy(copy, context, sizeof *context);
    }
    *kept = report->newest_context;
    return KRC_OK;
}

static void print_text(const char *name, const char *text, FILE *out)
{
    krc_write_json_text(name, text, out);
    putc(',', out);
}

/* Members of a bounded length are collected in memory: a large migration has millions of them, and
 * stdio is slow for such small pieces.  This has room for all those of a line. */
enum { MEMBERS_SIZE = 1024 };

static inline char *put_member_name(char *at, const char *name)
{
    return stpcpy(stpcpy(stpcpy(at, "\""), name), "\":");
}

static inline char *put_count_member(char *at, const char *name, int64_t number)
{
    at = put_member_name(at, name);
    return number < 0 ? stpcpy(at, "null,")
                      : stpcpy((char *)krc_put_decimal((uint8_t *)at, number), ",");
}

static inline char *put_truth_member(char *at, const char *name, bool truth)
{
    return stpcpy(put_member_name(at, name), truth ? "true," : "false,");
}

/* The word needs no escapes, and may be NULL. */
static inline char *put_word_member(char *at, const char *name, const char *word)
{
    at = put_member_name(at, name);
    return word == NULL ? stpcpy(at, "null,") : stpcpy(stpcpy(stpcpy(at, "\""), word), "\",");
}

/* In the form of Kafka's tools; null if not known. */
static char *put_id_member(char *at, const char *name, const struct krc_uuid *id)
{
    const struct krc_uuid_letters letters = krc_letters_of(id);
    return put_word_member(at, name, krc_uuid_is_zero(id) ? NULL : letters.text);
}

static void print_partition(const struct krc_report *report, const struct krc_report_entry *entry,
                            FILE *out)
{
    const struct krc_migration *m = &entry->found;
    char members[MEMBERS_SIZE], *at = members;
    putc('{', out);
    print_text("group", m->group, out);
    print_text("from", report->from, out);
    print_text("to", report->to, out);
    print_text("toGroup", entry->context->to_group, out);
    print_text("topic", m->topic, out);
    if (strcmp(m->to_topic, m->topic) != 0)
        print_text("toTopic", m->to_topic, out);
    at = put_id_member(at, "topicId", &entry->context->topic_id);
    at = put_id_member(at, "toTopicId", &entry->context->to_topic_id);
    at = put_count_member(at, "partition", m->partition);
    at = put_count_member(at, "fromOffset", m->committed);
    fwrite(members, 1, (size_t)(at - members), out);
}

static void print_previous(const struct krc_previous *previous, FILE *out)
{
    char members[MEMBERS_SIZE], *at = members;
    if (!previous->is_known)
        return;
    at = put_count_member(at, "previousOffset", previous->offset);
    if (previous->leader_epoch >= 0)
        at = put_count_member(at, "previousLeaderEpoch", previous->leader_epoch);
    fwrite(members, 1, (size_t)(at - members), out);
    if (previous->metadata != NULL && previous->metadata[0] != '\0') {
        krc_commit_metadata_write_json("previousMetadata", previous->metadata, out);
        putc(',', out);
    }
}

static void print_result(const struct krc_report_entry *entry, bool is_committed, FILE *out)
{
    const struct krc_migration *m = &entry->found;
    char members[MEMBERS_SIZE], *at = members;
    at = put_count_member(at, "toOffset", m->offset);
    at = put_word_member(at, "verdict", krc_verdict_name(m->verdict));
    at = put_truth_member(at, "committed", is_committed);
    at = put_count_member(at, "recordOffset", m->record_offset);
    at = put_count_member(at, "before", m->neighbours_before);
    at = put_count_member(at, "after", m->neighbours_after);
    at = put_truth_member(at, "byNeighbours", m->by_neighbours);
    at = put_truth_member(at, "timestampsLeftOut", m->ignores_timestamps);
    at = put_count_member(at, "again", m->reprocessed);
    at = put_count_member(at, "againUncommitted",
                          m->reprocessed < 0 ? -1 : m->reprocessed_uncommitted);
    at = put_count_member(at, "missing", m->missing);
    at = put_count_member(at, "notCopied", m->not_copied);
    at = put_count_member(at, "extra", m->extra);
    if (m->is_incomplete || m->missing >= 0)
        at = put_truth_member(at, "incomplete", m->is_incomplete);
    else
        at = put_word_member(at, "incomplete", NULL);
    if (m->aborted > 0)
        at = put_count_member(at, "aborted", m->aborted);
    if (m->passed != 0)
        at = put_count_member(at, "passed", m->passed);
    fwrite(members, 1, (size_t)(at - members), out);
    print_previous(&entry->context->previous, out);
    fputs("\"evidence\":", out);
    krc_write_json_string(m->evidence, out);
    fputs(LINE_END, out);
}

enum line_kind { BEGINNING, FOUND, COMMITTED };

static void print_line(const struct krc_report *report, const struct krc_report_entry *entry,
                       enum line_kind kind, FILE *out)
{
    print_partition(report, entry, out);
    if (kind != BEGINNING)
        print_result(entry, kind == COMMITTED, out);
}

void krc_report_print(const struct krc_report *report, const struct krc_report_entry *entry,
                      bool is_committed, FILE *out)
{
    print_line(report, entry, is_committed ? COMMITTED : FOUND, out);
    putc('\n', out);
}

/* A line, or only its beginning, to be freed; NULL: out of memory. */
static char *format_line(const struct krc_report *report, const struct krc_report_entry *entry,
                         enum line_kind kind)
{
    char *text = NULL;
    size_t len;
    FILE *out = open_memstream(&text, &len);
    if (out == NULL)
        return NULL;
    print_line(report, entry, kind, out);
    bool is_whole = !ferror(out);
    if (fclose(out) == 0 && is_whole)
        return text;
    free(text);
    return NULL;
}

static int keep_entry_line(struct krc_report *report, struct krc_report_entry *entry,
                           enum line_kind kind, krc_error *error)
{
    if (!report->keeps_lines)
        return KRC_OK;
    char *text = format_line(report, entry, kind);
    entry->found.json = text == NULL ? NULL : krc_arena_text(&report->texts, krc_bytes_of(text));
    free(text);
    return entry->found.json == NULL ? krc_fail_nomem(error, BUFSIZ) : KRC_OK;
}

/* ---- Lines of earlier runs ------------------------------------------------------------------- */

static int compare_beginnings(const void *left, const void *right)
{
    const struct krc_report_line *a = left, *b = right;
    if (a->beginning.len != b->beginning.len)
        return a->beginning.len < b->beginning.len ? -1 : 1;
    return memcmp(a->beginning.data, b->beginning.data, a->beginning.len);
}

static int check_line_version(const struct krc_report *report, const struct krc_json *line,
                              krc_error *error)
{
    const struct krc_json *version = krc_json_member(line, "version");
    if (version == NULL || (version->text != NULL && strcmp(version->text, REPORT_VERSION) == 0))
        return KRC_OK;
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "the report %s has version %.20s, but this krc reads version " REPORT_VERSION
                    ": use the krc that wrote it",
                    report->path, version->text != NULL ? version->text : "?");
}

/* A line that a crash has cut short is not valid JSON, and does not count. */
static int index_line(struct krc_report *report, const char *line, krc_error *error)
{
    const char *comma = strstr(line, ",\"toOffset\":");
    struct krc_json *root;
    int rc = krc_json_parse(&root, krc_bytes_of(line), error);
    if (rc < 0)
        return rc == KRC_E_CORRUPT ? KRC_OK : rc;
    rc = check_line_version(report, root, error);
    krc_json_free(root);
    if (rc < 0 || comma == NULL)
        return rc;
    struct krc_report_line *entry = krc_arena_take(&report->texts, sizeof *entry), **node = NULL;
    if (entry != NULL) {
        entry->whole = krc_bytes_of(line);
        entry->beginning = (struct krc_bytes){entry->whole.data, (size_t)(comma + 1 - line)};
        node = tsearch(entry, &report->earlier, compare_beginnings);
    }
    if (node == NULL)
        return krc_fail_nomem(error, sizeof *entry);
    *node = entry; /* the last one counts */
    entry->before = report->last;
    report->last = entry;
    return KRC_OK;
}

static bool is_true(const struct krc_json *line, const char *name)
{
    return krc_json_is(krc_json_member(line, name), KRC_JSON_TRUE);
}

/* A copy of the member NAME, or of NAMEBase64; NULL: the line has neither. */
static int read_text(struct krc_report *report, const struct krc_json *line, const char *name,
                     const char **text, krc_error *error)
{
    char other[32];
    size_t len;
    snprintf(other, sizeof other, "%sBase64", name);
    const char *plain = krc_json_text_of(line, name);
    const char *found = plain != NULL ? plain : krc_json_text_of(line, other);
    *text = NULL;
    if (found == NULL)
        return KRC_OK;
    uint8_t *copy = krc_arena_take(&report->texts, strlen(found) + 1);
    if (copy == NULL)
        return krc_fail_nomem(error, strlen(found));
    if (plain != NULL)
        memcpy(copy, plain, strlen(plain) + 1);
    if (plain != NULL || krc_base64_decode(copy, &len, krc_bytes_of(found)))
        *text = (const char *)copy;
    return KRC_OK;
}

static int read_previous(struct krc_report *report, const struct krc_json *line,
                         struct krc_previous *previous, krc_error *error)
{
    const struct krc_json *offset = krc_json_member(line, "previousOffset");
    previous->offset = krc_json_natural(offset, INT64_MAX);
    previous->is_known = previous->offset >= 0 || krc_json_is(offset, KRC_JSON_NULL);
    previous->leader_epoch = (int32_t)krc_json_natural_of(line, "previousLeaderEpoch", INT32_MAX);
    const struct krc_json *metadata = krc_json_member(line, "previousMetadata");
    if (!krc_json_is(metadata, KRC_JSON_STRING))
        return read_text(report, line, "previousMetadata", &previous->metadata, error);
    previous->metadata = krc_commit_metadata_text(&report->texts, krc_json_member_bytes(metadata));
    return previous->metadata == NULL ? krc_fail_nomem(error, metadata->count) : KRC_OK;
}

int krc_report_read_move(struct krc_report *report, const struct krc_report_line *line,
                         struct krc_reported_move *move, krc_error *error)
{
    KRC_AUTO_PTR(krc_json_free) struct krc_json *root = NULL;
    *move = (struct krc_reported_move){.line = line};
    KRC_TRY(krc_json_parse(&root, line->whole, error));
    struct krc_committed *row = &move->row;
    const char *id = krc_json_text_of(root, "toTopicId");
    const char *topic = krc_json_member(root, "toTopic") != NULL ? "toTopic" : "topic";
    row->partition = (int32_t)krc_json_natural_of(root, "partition", INT32_MAX);
    row->offset = krc_json_natural_of(root, "toOffset", INT64_MAX);
    move->is_committed = is_true(root, "committed");
    if (row->partition < 0 || row->offset < 0 ||
        (id != NULL && (strlen(id) != KRC_UUID_LETTERS || !krc_uuid_parse(id, &row->topic_id))))
        return 0;
    KRC_TRY(read_text(report, root, "group", &move->group, error));
    KRC_TRY(read_text(report, root, "to", &move->to, error));
    KRC_TRY(read_text(report, root, "toGroup", &row->group, error));
    KRC_TRY(read_text(report, root, topic, &row->topic, error));
    KRC_TRY(read_previous(report, root, &move->previous, error));
    return move->group != NULL && move->to != NULL && row->group != NULL && row->topic != NULL &&
           krc_is_topic_name(row->topic, strlen(row->topic));
}

/* Counts are limited, so that those of all partitions can be added. */
static void recall_findings(const struct krc_json *line, struct krc_migration *m)
{
    const char *evidence = krc_json_text_of(line, "evidence");
    m->evidence = evidence != NULL && strstr(evidence, KRC_LOG_END_IS_RIGHT) != NULL ? RECALLED
                      "; " KRC_LOG_END_IS_RIGHT
                                                                                     : RECALLED;
    m->record_offset = krc_json_natural_of(line, "recordOffset", INT64_MAX);
    m->neighbours_before = (int)krc_json_natural_of(line, "before", INT32_MAX);
    m->neighbours_after = (int)krc_json_natural_of(line, "after", INT32_MAX);
    m->by_neighbours = is_true(line, "byNeighbours");
    m->ignores_timestamps = is_true(line, "timestampsLeftOut");
    m->reprocessed_uncommitted = krc_json_natural_of(line, "againUncommitted", INT64_MAX);
    /* the "again" of releases that did not write that field is no upper bound */
    m->reprocessed =
        m->reprocessed_uncommitted < 0 ? -1 : krc_json_natural_of(line, "again", INT64_MAX);
    m->missing = krc_json_natural_of(line, "missing", INT32_MAX);
    m->not_copied = krc_json_natural_of(line, "notCopied", INT32_MAX);
    m->extra = krc_json_natural_of(line, "extra", INT64_MAX);
    m->aborted = krc_greatest(krc_json_natural_of(line, "aborted", INT64_MAX), 0);
    m->is_incomplete = is_true(line, "incomplete");
    bool passes = krc_json_member(line, "passed") != NULL;
    m->passed = passes ? krc_json_natural_of(line, "passed", INT32_MAX) : 0;
}

/* A line that was not committed does not count: the copy, or the options, may have changed. */
static bool recall(const struct krc_json *line, struct krc_migration *m)
{
    const char *verdict = krc_json_text_of(line, "verdict");
    int64_t offset = krc_json_natural_of(line, "toOffset", INT64_MAX);
    if (verdict == NULL || offset < 0 || !is_true(line, "committed"))
        return false;
    for (int i = KRC_VERDICT_NOT_FOUND + 1; i <= KRC_VERDICT_SAME; i++)
        if (strcmp(verdict, krc_verdict_name((enum krc_verdict)i)) == 0) {
            m->verdict = (enum krc_verdict)i;
            m->offset = offset;
            recall_findings(line, m);
            return true;
        }
    return false;
}

/* Whether this run asks for more than the line's run has done.  `now` is the target's offset. */
static bool needs_new_commit(const struct krc_report *report, const struct krc_json *line,
                             const struct krc_previous *now)
{
    if (krc_json_natural_of(line, "passed", INT32_MAX) > 0) /* releases before 1.0 committed that */
        return true;
    return report->drops_metadata && now->metadata != NULL && now->metadata[0] != '\0' &&
           now->offset == krc_json_natural_of(line, "toOffset", INT64_MAX);
}

int krc_report_recall(struct krc_report *report, struct krc_report_entry *entry, krc_error *error)
{
    struct krc_json *line;
    if (report->earlier == NULL)
        return 0;
    char *beginning = format_line(report, entry, BEGINNING);
    if (beginning == NULL)
        return krc_fail_nomem(error, BUFSIZ);
    const struct krc_report_line key = {.beginning = krc_bytes_of(beginning)};
    struct krc_report_line *const *node = tfind(&key, &report->earlier, compare_beginnings);
    free(beginning);
    if (node == NULL)
        return 0;
    KRC_TRY(krc_json_parse(&line, (*node)->whole, error));
    bool is_recalled =
        !needs_new_commit(report, line, &entry->context->previous) && recall(line, &entry->found);
    struct krc_line_context context = *entry->context;
    int rc = is_recalled ? read_previous(report, line, &context.previous, error) : 0;
    krc_json_free(line);
    if (!is_recalled || rc < 0)
        return rc;
    KRC_TRY(krc_report_set_context(report, &entry->context, &context, error));
    KRC_TRY(keep_entry_line(report, entry, COMMITTED, error));
    return 1;
}

/* ---- The file -------------------------------------------------------------------------------- */

static int fail(const struct krc_report *report, const char *what, krc_error *error)
{
    return krc_fail(error, KRC_E_IO, "cannot %s the report %s: %s", what, report->path,
                    strerror(errno));
}

/* The text ends with a NUL. */
static int read_file(struct krc_report *report, char **text, size_t *len, krc_error *error)
{
    off_t size = fseeko(report->out, 0, SEEK_END) < 0 ? -1 : ftello(report->out);
    if (size < 0)
        return fail(report, "read", error);
    if (size > MAX_REPORT_BYTES)
        return krc_fail(error, KRC_E_TOO_LARGE, "the report %s is larger than %d MiB", report->path,
                        MAX_REPORT_BYTES >> 20);
    *text = krc_arena_take(&report->texts, (size_t)size + 1);
    if (*text == NULL)
        return krc_fail_nomem(error, (size_t)size);
    rewind(report->out);
    *len = fread(*text, 1, (size_t)size, report->out);
    return ferror(report->out) ? fail(report, "read", error) : KRC_OK;
}

/* A power cut leaves zeros for unwritten bytes.  Other programs cannot read a line that has some, so
 * it does not count here either, and its partition gets a new one. */
int krc_report_open(struct krc_report *report, krc_error *error)
{
    static const char beginning[] = "{\"group"; /* or groupBase64 */
    char *text = NULL;
    size_t len = 0;
    if (report->path == NULL)
        return KRC_OK;
    report->out = fopen(report->path, "a+e");
    if (report->out == NULL)
        return fail(report, "open", error);
    char *buffer = krc_arena_take(&report->texts, REPORT_BUFFER_BYTES);
    if (buffer == NULL)
        return krc_fail_nomem(error, REPORT_BUFFER_BYTES);
    setvbuf(report->out, buffer, _IOFBF, REPORT_BUFFER_BYTES);
    KRC_TRY(read_file(report, &text, &len, error));
    if (len > 0 && text[0] != '\0' && !krc_has_prefix(text, beginning))
        return krc_fail(error, KRC_E_MISMATCH, "%s is not a migration report; use another file",
                        report->path); /* appending would damage it */
    bool is_cut_short = len > 0 && text[len - 1] != '\n';
    for (char *line = text, *end; line < text + len; line = end + 1) {
        end = memchr(line, '\n', (size_t)(text + len - line));
        end = end != NULL ? end : text + len;
        *end = '\0';
        if (line + strlen(line) == end)
            KRC_TRY(index_line(report, line, error));
    }
    if (is_cut_short)
        putc('\n', report->out);
    return KRC_OK;
}

void krc_report_close(struct krc_report *report)
{
    if (report->out != NULL)
        fclose(report->out);
    krc_tree_free(&report->earlier, NULL);
    krc_arena_free(&report->texts);
}

int krc_report_add(struct krc_report *report, struct krc_report_entry *entry, bool is_committed,
                   krc_error *error)
{
    KRC_TRY(keep_entry_line(report, entry, is_committed ? COMMITTED : FOUND, error));
    if (report->out == NULL)
        return KRC_OK;
    krc_report_print(report, entry, is_committed, report->out);
    return ferror(report->out) ? fail(report, "write", error) : KRC_OK;
}

int krc_report_flush(const struct krc_report *report, krc_error *error)
{
    return report->out == NULL || fflush(report->out) == 0 ? KRC_OK : fail(report, "write", error);
}

int krc_report_revoke(struct krc_report *report, const struct krc_report_line *line,
                      krc_error *error)
{
    return fprintf(report->out,
                   "%.*s\"toOffset\":null,\"committed\":false,\"undo\":true" LINE_END "\n",
                   (int)line->beginning.len, (const char *)line->beginning.data) >= 0
               ? KRC_OK
               : fail(report, "write", error);
}

int krc_report_sync(const struct krc_report *report, krc_error *error)
{
    char path[PATH_MAX];
    if (report->out == NULL)
        return KRC_OK;
    if (fflush(report->out) != 0 || krc_sync_file(fileno(report->out)) != 0)
        return errno == EINVAL ? KRC_OK : fail(report, "flush", error); /* EINVAL: a device */
    snprintf(path, sizeof path, "%s", report->path);
    int folder = open(dirname(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0)
        return errno == EACCES ? KRC_OK : fail(report, "flush", error);
    int rc =
        krc_sync_folder(folder) == 0 || errno == EINVAL ? KRC_OK : fail(report, "flush", error);
    close(folder);
    return rc;
}
