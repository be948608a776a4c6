/*
 * The file of a restore point.  Names count down.  A directory has those of 11.6 days, because
 * file systems, and servers that keep objects as files, read a whole directory.
 */
#include <inttypes.h>

#include "backup/points/point.h"
#include "backup/points/seal.h"
#include "base/base64.h"
#include "base/bytes.h"
#include "base/json.h"
#include "util/cleanup.h"
#include "util/json_string.h"
#include "base/uuid.h"
#include "base/vec.h"

#define POINT_OFFSETS "\n\"offsets\":" /* the last member; no string has a raw newline */

enum { POINT_VERSION = 1, IDS_PER_DIRECTORY = 1000000000 };

struct krc_point_name krc_point_name(int64_t id)
{
    struct krc_point_name name;
    int64_t down = KRC_LAST_POINT - id;
    snprintf(name.text, sizeof name.text, KRC_POINTS "%04" PRId64 "/%09" PRId64 ".json",
             down / IDS_PER_DIRECTORY, down % IDS_PER_DIRECTORY);
    return name;
}

int64_t krc_point_id_of(const char *name)
{
    char digits[14] = "";
    if (sscanf(name, KRC_POINTS "%4[0-9]/%9[0-9]", digits, digits + 4) != 2)
        return 0;
    int64_t id = KRC_LAST_POINT - strtoll(digits, NULL, 10);
    return strcmp(name, krc_point_name(id).text) == 0 ? id : 0;
}

/* ---- Writing --------------------------------------------------------------------------------- */

static void write_point_tail(const struct krc_point_log *log, FILE *out)
{
    uint8_t text[4096];
    fprintf(out, ",\"tailFrom\":%" PRId64 ",\"tail\":\"", log->tail_from);
    for (size_t at = 0, len; at < log->tail.len; at += len) {
        len = (size_t)krc_least((int64_t)(log->tail.len - at), sizeof text / 4 * 3);
        krc_base64_encode(text, (struct krc_bytes){log->tail.data + at, len});
        fwrite(text, 1, krc_base64_size(len), out);
    }
    fputc('"', out);
}

static void write_point_log(const struct krc_point_log *log, FILE *out)
{
    fprintf(out,
            "{\"topic\":\"%s\",\"partition\":%d,\"topicId\":\"%s\",\"history\":%d,"
            "\"leaderEpoch\":%d,\"until\":%" PRId64 ",\"without\":[",
            log->topic, (int)log->partition, krc_letters_of(&log->topic_id).text, (int)log->history,
            (int)log->leader_epoch, log->until);
    for (size_t i = 0; i < log->later_count; i++)
        fprintf(out, "%s{\"producerId\":%" PRId64 ",\"from\":%" PRId64 "}", i > 0 ? "," : "",
                log->later[i].producer, log->later[i].from);
    fprintf(out, "],\"absent\":%" PRId64 "%s", log->absent,
            log->may_lack_tombstones ? ",\"mayLackTombstones\":true" : "");
    if (log->start >= 0)
        fprintf(out, ",\"start\":%" PRId64, log->start);
    if (log->settings > 0)
        fprintf(out, ",\"config\":%zu", log->settings - 1);
    if (log->partitions > 0)
        fprintf(out, ",\"partitions\":%d", (int)log->partitions);
    if (log->copied_ms > 0)
        fprintf(out, ",\"copied\":%" PRId64, log->copied_ms);
    if (log->unchecked_ms > 0)
        fprintf(out, ",\"unchecked\":%" PRId64, log->unchecked_ms);
    if (log->open_ms > 0)
        fprintf(out, ",\"open\":%" PRId64 ",\"openSince\":%" PRId64, log->open, log->open_ms);
    if (log->tail.len > 0)
        write_point_tail(log, out);
    fputc('}', out);
}

/* A point has one of these lists, whose name gives the scope of its doubts. */
static const char *const doubt_lists[] = {[KRC_DOUBTS_TOPICS] = "doubts",
                                          [KRC_DOUBTS_GROUPS] = "groupDoubts",
                                          [KRC_DOUBTS_ALL] = "allDoubts"};

/* A release that does not know these lists takes the reason for that of all topics. */
static void write_point_topics(const struct krc_saved_point *point, FILE *out)
{
    fputs(",\"deleted\":[", out);
    for (size_t i = 0; i < point->deleted_count; i++)
        fprintf(out, "%s\"%s\"", i > 0 ? "," : "", point->deleted[i].name);
    for (size_t i = 0; i < point->deleted_count; i++)
        fprintf(out, "%s\"%s\"", i > 0 ? "," : "],\"deletedIds\":[",
                krc_letters_of(&point->deleted[i].id).text);
    if (point->doubt_count > 0)
        fprintf(out, "],\"%s\":[", doubt_lists[point->scope]);
    for (size_t i = 0; i < point->doubt_count; i++) {
        fprintf(out, "%s{\"topic\":\"%s\",\"reason\":", i > 0 ? "," : "", point->doubts[i].topic);
        krc_write_json_string(point->doubts[i].reason, out);
        fputc('}', out);
    }
    fputs(point->omits_topics ? "],\"omitsTopics\":true" : "]", out);
}

static void write_point(const void *what, FILE *out)
{
    const struct krc_saved_point *point = what;
    fprintf(out,
            "\"version\":%d,\"id\":%" PRId64 ",\"time\":%" PRId64 ",\n\"reason\":", POINT_VERSION,
            point->id, point->time_ms);
    krc_write_json_string(point->reason, out);
    write_point_topics(point, out);
    fputs(",\"configs\":[", out);
    for (size_t i = 0; i < point->settings_count; i++) {
        fputs(i > 0 ? ",\n{" : "\n{", out);
        krc_settings_write_json(&point->settings[i], out);
        fputc('}', out);
    }
    fputs("],\"logs\":[", out);
    for (size_t i = 0; i < point->log_count; i++) {
        fputs(i > 0 ? ",\n" : "\n", out);
        write_point_log(&point->logs[i], out);
    }
    fputs("\n]," POINT_OFFSETS, out);
    krc_committed_write_json(point->offsets, out);
    fputs("}\n", out);
}

int krc_point_print(const struct krc_saved_point *point, char **text, krc_error *error)
{
    return krc_print_sealed(write_point, point, text, error);
}

/* ---- Reading --------------------------------------------------------------------------------- */

static int refuse_object(const struct krc_json *object, krc_error *error)
{
    return krc_fail(error, KRC_E_CORRUPT, "a JSON field is missing or not valid at line %u",
                    (unsigned)object->line);
}

static int read_point_tail(struct krc_point_log *log, const struct krc_json *from, krc_error *error)
{
    const char *text = krc_json_text_of(from, "tail");
    struct krc_batch_header h;
    if (text == NULL)
        return KRC_OK;
    KRC_TRY(krc_buffer_reserve(&log->tail, strlen(text) / 4 * 3 + 1, error));
    int64_t next = log->tail_from = krc_json_natural_of(from, "tailFrom", log->until);
    if (next < 0 || !krc_base64_decode(log->tail.data, &log->tail.len, krc_bytes_of(text)))
        return refuse_object(from, error);
    for (size_t at = 0; at < log->tail.len; at += (size_t)h.size, next = h.last_offset + 1)
        if (!krc_tail_batch_at(&log->tail, at, &h) || h.base_offset < next ||
            h.last_offset >= log->until)
            return refuse_object(from, error);
    return KRC_OK;
}

static int read_point_log(struct krc_saved_point *point, const struct krc_json *from,
                          krc_error *error)
{
    const char *id = krc_json_text_of(from, "topicId");
    const struct krc_json *one = krc_json_items(krc_json_member(from, "without"));
    struct krc_point_log log = {
        .topic = krc_json_text_of(from, "topic"),
        .partition = (int32_t)krc_json_natural_of(from, "partition", INT32_MAX),
        .history = (int32_t)krc_json_natural_of(from, "history", INT32_MAX),
        .leader_epoch = (int32_t)krc_json_natural_of(from, "leaderEpoch", INT32_MAX),
        .until = krc_json_natural_of(from, "until", INT64_MAX),
        .absent = krc_json_natural_of(from, "absent", INT64_MAX),
        .may_lack_tombstones =
            krc_json_is(krc_json_member(from, "mayLackTombstones"), KRC_JSON_TRUE),
        .start = krc_json_natural_of(from, "start", INT64_MAX),
        .settings = (size_t)(krc_json_natural_of(from, "config", INT32_MAX) + 1),
        .partitions = (int32_t)krc_greatest(krc_json_natural_of(from, "partitions", INT32_MAX), 0),
        .copied_ms = krc_greatest(krc_json_natural_of(from, "copied", INT64_MAX), 0),
        .open = krc_json_natural_of(from, "open", INT64_MAX),
        .open_ms = krc_greatest(krc_json_natural_of(from, "openSince", INT64_MAX), 0),
        .unchecked_ms = krc_greatest(krc_json_natural_of(from, "unchecked", INT64_MAX), 0),
    };
    if (log.settings > point->settings_count || log.topic == NULL || log.partition < 0 ||
        log.until < 0 || id == NULL || strlen(id) != KRC_UUID_LETTERS ||
        !krc_uuid_parse(id, &log.topic_id) ||
        krc_point_find_log(point, log.topic, log.partition) != NULL)
        return refuse_object(from, error);
    KRC_TRY(krc_point_add_log(point, log, error));
    for (; one != NULL; one = one->next) {
        const struct krc_later_txns later = {krc_json_natural_of(one, "producerId", INT64_MAX),
                                             krc_json_natural_of(one, "from", INT64_MAX)};
        if (later.producer < 0 || later.from < 0)
            return refuse_object(one, error);
        KRC_TRY(krc_point_leave_out(&point->logs[point->log_count - 1], later, error));
    }
    return read_point_tail(&point->logs[point->log_count - 1], from, error);
}

static int read_point_settings(struct krc_saved_point *point, const struct krc_json *root,
                               krc_error *error)
{
    for (const struct krc_json *one = krc_json_items(krc_json_member(root, "configs")); one != NULL;
         one = one->next) {
        KRC_TRY(KRC_GROW(point->settings, point->settings_count, error));
        struct krc_topic_settings *settings = &point->settings[point->settings_count++];
        *settings = (struct krc_topic_settings){0};
        KRC_TRY(krc_settings_read_json(settings, one, &point->texts, error));
    }
    return KRC_OK;
}

static int read_point_topics(struct krc_saved_point *point, const struct krc_json *root,
                             krc_error *error)
{
    const struct krc_json *id = krc_json_items(krc_json_member(root, "deletedIds"));
    point->omits_topics = krc_json_is(krc_json_member(root, "omitsTopics"), KRC_JSON_TRUE);
    for (const struct krc_json *name = krc_json_items(krc_json_member(root, "deleted"));
         name != NULL; name = name->next, id = id != NULL ? id->next : NULL) {
        struct krc_deleted_topic topic = {.name = krc_json_text(name)};
        if (topic.name == NULL ||
            (id != NULL && (krc_json_text(id) == NULL || strlen(id->text) != KRC_UUID_LETTERS ||
                            !krc_uuid_parse(id->text, &topic.id))))
            return refuse_object(name, error);
        KRC_TRY(krc_point_add_deleted(point, topic, error));
    }
    for (enum krc_doubt_scope scope = KRC_DOUBTS_TOPICS; scope < point->scope; scope++)
        if (krc_json_items(krc_json_member(root, doubt_lists[scope])) != NULL)
            point->scope = scope;
    const struct krc_json *doubts = krc_json_member(root, doubt_lists[point->scope]);
    for (const struct krc_json *one = krc_json_items(doubts); one != NULL; one = one->next) {
        const char *topic = krc_json_text_of(one, "topic"), *why = krc_json_text_of(one, "reason");
        if (topic == NULL || why == NULL)
            return refuse_object(one, error);
        krc_point_doubt_topic(point, topic, KRC_LASTING, "%s", why);
    }
    return KRC_OK;
}

static int read_point_head(struct krc_saved_point *point, const struct krc_json *root, int64_t id,
                           krc_error *error)
{
    int64_t version = krc_json_natural_of(root, "version", INT32_MAX);
    const char *reason = krc_json_text_of(root, "reason");
    if (version > POINT_VERSION)
        return krc_fail(error, KRC_E_UNSUPPORTED, "version %d needs a newer krc", (int)version);
    if (version < 1 || reason == NULL)
        return refuse_object(root, error);
    point->id = krc_json_natural_of(root, "id", INT64_MAX);
    point->time_ms = krc_json_natural_of(root, "time", INT64_MAX);
    snprintf(point->reason, sizeof point->reason, "%s", reason);
    point->scope =
        *reason != '\0' ? KRC_DOUBTS_ALL : KRC_DOUBTS_TOPICS; /* unless a list narrows it */
    return point->id == id
               ? KRC_OK
               : krc_fail(error, KRC_E_CORRUPT,
                          "this is the file of point %" PRId64 ": it was renamed or swapped",
                          point->id);
}

static int read_point_logs(struct krc_saved_point *point, const struct krc_json *root,
                           krc_error *error)
{
    const struct krc_json *log = krc_json_items(krc_json_member(root, "logs"));
    if (log == NULL)
        return refuse_object(root, error);
    KRC_TRY(read_point_settings(point, root, error));
    for (; log != NULL; log = log->next)
        KRC_TRY(read_point_log(point, log, error));
    return read_point_topics(point, root, error);
}

static int read_point_offsets(struct krc_saved_point *point, const struct krc_json *root,
                              const char *text, krc_error *error)
{
    const char *offsets = strstr(text, POINT_OFFSETS "[");
    const char *end = offsets != NULL ? strrchr(offsets, ']') : NULL;
    if (end == NULL)
        return refuse_object(root, error);
    if (krc_json_items(krc_json_member(root, "offsets")) == NULL)
        return KRC_OK;
    offsets += strlen(POINT_OFFSETS);
    return krc_committed_from_saved(&point->offsets, offsets, (size_t)(end + 1 - offsets), error);
}

int krc_point_parse(struct krc_saved_point *point, int64_t id, struct krc_bytes text,
                    krc_error *error)
{
    KRC_AUTO_PTR(krc_json_free) struct krc_json *root = NULL;
    if (!krc_seal_holds(text))
        return krc_fail(
            error, KRC_E_CORRUPT,
            "the checksum is wrong: the file is damaged; remove it, or use another point");
    KRC_TRY(krc_json_parse(&root, text, error));
    KRC_TRY(read_point_head(point, root, id, error));
    KRC_TRY(read_point_logs(point, root, error));
    KRC_TRY(read_point_offsets(point, root, (const char *)text.data, error));
    return 1;
}

int krc_point_load(struct krc_saved_point *point, struct krc_storage *storage, int64_t id,
                   krc_error *error)
{
    struct krc_buffer text = {0};
    const struct krc_point_name name = krc_point_name(id);
    int rc = krc_storage_get(storage, name.text, &text, error);
    if (rc == 1 &&
        (rc = krc_point_parse(point, id, (struct krc_bytes){text.data, text.len}, error)) < 0)
        krc_error_in(error, "%s/%s", storage->location, name.text);
    krc_buffer_free(&text);
    return rc;
}

/* ---- Reading a part -------------------------------------------------------------------------- */

enum { FIRST_PART_BYTES = 32 << 10 };
enum { GOT_NOTHING, GOT_PART, GOT_ALL };

static int download_part(struct krc_storage *storage, const char *name, enum krc_point_part part,
                         struct krc_buffer *text, krc_error *error)
{
    for (size_t wanted = FIRST_PART_BYTES;; wanted *= 2) {
        int rc = storage->ops->read_at(storage, name, (int64_t)text->len, wanted - text->len, text,
                                       error);
        if (rc <= 0)
            return rc;
        KRC_TRY(krc_buffer_reserve(text, text->len + 1, error));
        text->data[text->len] = '\0';
        if (text->len < wanted)
            return GOT_ALL;
        const char *offsets = strstr((const char *)text->data, POINT_OFFSETS);
        if (offsets != NULL)
            text->len = (size_t)(offsets - (const char *)text->data);
        if (offsets != NULL || part == KRC_POINT_HEAD)
            return GOT_PART;
    }
}

/* The checksum needs all of the file, but its last bytes show whether it was truncated. */
static int check_point_end(struct krc_storage *storage, const char *name, krc_error *error)
{
    static const char end[] = "\n]\n}\n";
    struct krc_buffer last = {0};
    int64_t bytes;
    int rc = storage->ops->stat(storage, name, &bytes, error);
    if (rc == 1)
        rc = storage->ops->read_at(storage, name, krc_greatest(bytes - (int64_t)strlen(end), 0),
                                   strlen(end), &last, error);
    if (rc == 1 && (last.len != strlen(end) || memcmp(last.data, end, last.len) != 0))
        rc = krc_fail(error, KRC_E_CORRUPT,
                      "%s/%s: the file is truncated or damaged; remove it, or use another point",
                      storage->location, name);
    krc_buffer_free(&last);
    return rc;
}

static int parse_part(struct krc_saved_point *point, int64_t id, enum krc_point_part part,
                      struct krc_bytes text, krc_error *error)
{
    KRC_AUTO_PTR(krc_json_free) struct krc_json *root = NULL;
    KRC_TRY(krc_json_parse_prefix(&root, text, error));
    if (root == NULL)
        return krc_fail(error, KRC_E_CORRUPT, "it is not a restore point file");
    KRC_TRY(read_point_head(point, root, id, error));
    if (part == KRC_POINT_LOGS)
        KRC_TRY(read_point_logs(point, root, error));
    else if (krc_json_member(root, "configs") != NULL) /* they follow the topics */
        KRC_TRY(read_point_topics(point, root, error));
    return 1;
}

int krc_point_load_part(struct krc_saved_point *point, struct krc_storage *storage, int64_t id,
                        enum krc_point_part part, krc_error *error)
{
    struct krc_buffer text = {0};
    const struct krc_point_name name = krc_point_name(id);
    if (!krc_storage_has(storage, KRC_HAS_SERVER))
        return krc_point_load(point, storage, id, error);
    int rc = download_part(storage, name.text, part, &text, error);
    if (rc == GOT_PART && part == KRC_POINT_LOGS)
        rc = check_point_end(storage, name.text, error);
    const struct krc_bytes got = {text.data, text.len};
    if (rc > GOT_NOTHING && (rc = rc == GOT_ALL ? krc_point_parse(point, id, got, error)
                                                : parse_part(point, id, part, got, error)) < 0)
        krc_error_in(error, "%s/%s", storage->location, name.text);
    krc_buffer_free(&text);
    return rc;
}

int krc_point_try_logs(struct krc_saved_point *point, struct krc_storage *storage, int64_t id,
                       krc_error *error)
{
    int rc = krc_point_load_part(point, storage, id, KRC_POINT_LOGS, error);
    if (rc <= 0)
        krc_saved_point_free(point);
    return rc == KRC_E_CORRUPT || rc == KRC_E_UNSUPPORTED ? 0 : rc;
}
