/*
 * Reads a checkpoint's logs, and decides what each offset means for a restart.
 */
#include "migrate/translate/checkpoint.h"

#include <inttypes.h>

#include "admin/groups/text/committed_foreign.h"
#include "migrate/translate/files.h"
#include "base/bytes.h"
#include "base/files.h"
#include "base/partition_map.h"
#include "base/text.h"
#include "base/utf8.h"
#include "base/vec.h"

enum { OFFSET_LOG_VERSION = 2, COMMIT_LOG_VERSION = 3, INITIAL_VERSION = 1, BATCHES_MAX = 10000 };

/* What is known of a source, by its name. */
enum source_fact { IS_KAFKA, HAS_POSITION, IS_OTHER };

struct checkpoint_reader {
    struct krc_spark_checkpoint *checkpoint;
    struct krc_documents *all;
    struct krc_partition_map facts;
    size_t bytes;                    /* of all files so far */
    size_t source_count;             /* of the batch before */
    enum krc_site_role initial_role; /* of the first offsets of a source that has a position */

    char path[PATH_MAX]; /* of the current file */
    struct krc_buffer *text;
    size_t next; /* where its next line begins */
    struct krc_bytes line;
    size_t line_number, indent; /* `indent`: what was taken off the line's beginning */
    krc_error *error;
};

/* ---- Batches in a directory ------------------------------------------------------------------ */

struct batch_ids {
    int64_t *list;
    size_t count;
    const char *path;
    krc_error *error;
};

static bool is_decimal_name(const char *name)
{
    return name != NULL && *name != '\0' && name[strspn(name, "0123456789")] == '\0';
}

/* Spark ignores other names, too. */
static int add_batch_id(void *arg, const char *name)
{
    struct batch_ids *ids = arg;
    if (!is_decimal_name(name))
        return KRC_OK;
    if (strlen(name) > 18 || (name[0] == '0' && name[1] != '\0'))
        return krc_fail(ids->error, KRC_E_CORRUPT, "%s: \"%s\" is not the number of a batch",
                        ids->path, name);
    if (ids->count == BATCHES_MAX)
        return krc_fail(ids->error, KRC_E_TOO_LARGE,
                        "%s has more than %d batches: copy the checkpoint, and delete the oldest "
                        "batches in the copy",
                        ids->path, BATCHES_MAX);
    KRC_TRY(KRC_GROW(ids->list, ids->count, ids->error));
    ids->list[ids->count++] = strtoll(name, NULL, 10);
    return KRC_OK;
}

/* Object stores keep no empty directories, so a missing one has no batches. */
static int list_batches(const char *root, const char *log, struct batch_ids *ids, krc_error *error)
{
    char path[PATH_MAX];
    struct batch_ids found = {.path = path, .error = error};
    KRC_TRY(krc_location_path(path, root, log, error));
    int rc = krc_has_file(root, log, error);
    if (rc > 0)
        rc = krc_location_list(path, add_batch_id, &found, error);
    krc_sort(found.list, found.count, sizeof *found.list, krc_order_int64);
    *ids = (struct batch_ids){.list = found.list, .count = found.count};
    return rc;
}

static int find_last_batch(const char *root, const char *log, int64_t *last, krc_error *error)
{
    struct batch_ids ids = {0};
    int rc = list_batches(root, log, &ids, error);
    *last = ids.count > 0 ? ids.list[ids.count - 1] : -1;
    free(ids.list);
    return rc;
}

int krc_spark_checkpoint_check_idle(const struct krc_spark_checkpoint *checkpoint, krc_error *error)
{
    int64_t batch, commit;
    KRC_TRY(find_last_batch(checkpoint->path, "offsets", &batch, error));
    KRC_TRY(find_last_batch(checkpoint->path, "commits", &commit, error));
    if (batch == checkpoint->last_batch && commit == checkpoint->last_commit)
        return KRC_OK;
    return krc_fail(error, KRC_E_BUSY, "%s has changed while it was read: stop the query first",
                    checkpoint->path);
}

/* ---- Lines ----------------------------------------------------------------------------------- */

static int take_log_piece(void *arg, struct krc_bytes piece, krc_error *error)
{
    struct checkpoint_reader *r = arg;
    if ((r->bytes += piece.len) >= KRC_DOCUMENT_MAX)
        return krc_fail(error, KRC_E_TOO_LARGE,
                        "%s is too large: the checkpoint's logs have more than %d MiB", r->path,
                        KRC_DOCUMENT_MAX >> 20);
    return krc_buffer_append(r->text, piece.data, piece.len, error);
}

static int fail_log_line(const struct checkpoint_reader *r, const char *why)
{
    return krc_fail(r->error, KRC_E_CORRUPT, "%s is damaged: line %zu: %s", r->path, r->line_number,
                    why);
}

static int open_log_file(struct checkpoint_reader *r, const char *name)
{
    struct krc_document *d;
    KRC_TRY(krc_location_path(r->path, r->checkpoint->path, name, r->error));
    KRC_TRY(krc_documents_add(r->all, name, &d, r->error));
    r->text = &d->text;
    r->next = r->line_number = 0;
    KRC_TRY(krc_hadoop_read(r->path, take_log_piece, r, r->error));
    int rc = krc_text_to_utf8(r->text, r->error);
    if (rc < 0)
        krc_error_in(r->error, "%s", r->path);
    return rc;
}

/* False: the file has ended. */
static bool next_log_line(struct checkpoint_reader *r)
{
    const struct krc_buffer *text = r->text;
    size_t end = r->next;
    r->line_number++;
    r->indent = r->line.len = 0;
    if (r->next >= text->len)
        return false;
    while (end < text->len && text->data[end] != '\n' && text->data[end] != '\r')
        end++;
    r->line = (struct krc_bytes){text->data + r->next, end - r->next};
    r->next = end + (end + 1 < text->len && memcmp(text->data + end, "\r\n", 2) == 0 ? 2 : 1);
    while (r->line.len > 0 &&
           (r->line.data[r->line.len - 1] == ' ' || r->line.data[r->line.len - 1] == '\t'))
        r->line.len--;
    return true;
}

/* Only empty lines may follow. */
static int require_log_end(struct checkpoint_reader *r)
{
    while (next_log_line(r))
        if (r->line.len > 0)
            return fail_log_line(r, "expected the end of the file");
    return KRC_OK;
}

/* Returns the version. */
static int read_log_version(struct checkpoint_reader *r, int newest)
{
    char text[16] = "";
    if (next_log_line(r) && r->line.len < sizeof text &&
        memchr(r->line.data, 0, r->line.len) == NULL)
        memcpy(text, r->line.data, r->line.len);
    if (text[0] != 'v' || !is_decimal_name(text + 1))
        return fail_log_line(r, "expected a version, such as v1");
    long long version = strtoll(text + 1, NULL, 10);
    if (version >= 1 && version <= newest)
        return (int)version;
    return krc_fail(r->error, KRC_E_UNSUPPORTED,
                    "%s: line 1: unknown version \"%s\"; krc reads this file up to v%d", r->path,
                    text, newest);
}

/* The readers of JSON see one line alone, and say "line 1". */
static int name_log_line(const struct checkpoint_reader *r, int rc)
{
    if (rc < 0)
        krc_error_in(r->error, "%s, in the JSON of line %zu", r->path, r->line_number);
    return rc;
}

static int parse_log_line(const struct checkpoint_reader *r, struct krc_json **root)
{
    *root = NULL;
    if (krc_utf8_mark((const char *)r->line.data, r->line.len) > 0)
        return fail_log_line(r, "it has a byte order mark");
    return name_log_line(r, krc_json_parse(root, r->line, r->error));
}

/* Nothing names the kind of a source, but others have no objects of numbered members. */
static bool has_kafka_offsets(const struct krc_json *root)
{
    const struct krc_json *topic = krc_json_is(root, KRC_JSON_OBJECT) ? root->first : NULL;
    for (; topic != NULL; topic = topic->next)
        for (const struct krc_json *partition = topic->first; partition != NULL;
             partition = partition->next)
            if (is_decimal_name(partition->name))
                return true;
    return false;
}

/* The line may be empty. */
static int pass_settings(struct checkpoint_reader *r)
{
    struct krc_json *root;
    if (!next_log_line(r) || r->line.len == 0)
        return KRC_OK;
    KRC_TRY(parse_log_line(r, &root));
    krc_json_free(root);
    return KRC_OK;
}

/* ---- Sources --------------------------------------------------------------------------------- */

static bool has_fact(const struct checkpoint_reader *r, const char *source, enum source_fact fact)
{
    return krc_partition_map_find(&r->facts, source, (int32_t)fact) != NULL;
}

static int add_fact(struct checkpoint_reader *r, const char *source, enum source_fact fact)
{
    return krc_partition_map_add(&r->facts, source, (int32_t)fact, 0, r->error);
}

static int mention_in_log(void *arg, const struct krc_mention *mention, krc_error *error)
{
    const struct checkpoint_reader *r = arg;
    struct krc_mention moved = *mention;
    moved.line = r->line_number;
    moved.column += r->indent;
    return krc_documents_mention(r->all, &moved, error);
}

static int read_kafka_source(struct checkpoint_reader *r, const struct krc_json *root,
                             const char *source, enum krc_site_role role)
{
    size_t first = r->all->site_count;
    struct krc_offsets_file in = {.text = r->line,
                                  .list = krc_committed_list_new(),
                                  .mentioned = mention_in_log,
                                  .arg = r,
                                  .error = r->error};
    const char *name = krc_arena_text(&r->all->texts, krc_bytes_of(source));
    int rc = in.list == NULL || name == NULL ? krc_fail_nomem(r->error, sizeof *in.list)
                                             : name_log_line(r, krc_read_spark_map(&in, root));
    krc_committed_list_free(in.list);
    for (size_t i = first; i < r->all->site_count; i++) {
        r->all->sites[i].source = name;
        r->all->sites[i].role = role;
    }
    return rc < 0 ? rc : add_fact(r, source, IS_KAFKA);
}

static int read_source_line(struct checkpoint_reader *r, const char *source,
                            enum krc_site_role role)
{
    struct krc_json *root;
    int rc = KRC_OK;
    if (r->line.len == 1 && r->line.data[0] == '-')
        return KRC_OK;
    KRC_TRY(parse_log_line(r, &root));
    if (has_kafka_offsets(root))
        rc = read_kafka_source(r, root, source, role);
    else if (!krc_json_is(root, KRC_JSON_OBJECT) || root->count > 0) /* {}: no topic matched yet */
        rc = add_fact(r, source, IS_OTHER);
    krc_json_free(root);
    KRC_TRY(rc);
    if (has_fact(r, source, IS_KAFKA) && has_fact(r, source, IS_OTHER))
        return fail_log_line(r, "only some of this source's files have Kafka's offsets");
    return role == KRC_SITE_POSITION ? add_fact(r, source, HAS_POSITION) : KRC_OK;
}

static int take_source_name(struct checkpoint_reader *r, char name[NAME_MAX + 1])
{
    const uint8_t *colon = memchr(r->line.data, ':', r->line.len);
    if (colon == NULL || colon - r->line.data > NAME_MAX || r->line.data[0] == '{')
        return fail_log_line(r, "in version v2, a source's name and a colon precede its offsets");
    r->indent = (size_t)(colon + 1 - r->line.data);
    memcpy(name, r->line.data, r->indent - 1);
    name[r->indent - 1] = '\0';
    r->line = (struct krc_bytes){colon + 1, r->line.len - r->indent};
    return KRC_OK;
}

static int read_batch_file(struct checkpoint_reader *r, int64_t id, enum krc_site_role role)
{
    char name[NAME_MAX + 1];
    size_t count = 0;
    snprintf(name, sizeof name, "offsets/%" PRId64, id);
    KRC_TRY(open_log_file(r, name));
    int version = read_log_version(r, OFFSET_LOG_VERSION);
    KRC_TRY(version);
    KRC_TRY(pass_settings(r));
    for (; next_log_line(r) && r->line.len > 0; count++) {
        if (version == 1)
            snprintf(name, sizeof name, "%zu", count);
        else
            KRC_TRY(take_source_name(r, name));
        KRC_TRY(read_source_line(r, name, role));
    }
    /* only v2 allows removing a source */
    if (count == 0 || (version == 1 && count < r->source_count))
        return fail_log_line(r, "the offsets of a source are missing");
    r->source_count = count;
    return require_log_end(r);
}

/* 1: it may be a Kafka source's file; 2: it is not. */
static int sniff_initial(void *arg, struct krc_bytes piece, krc_error *error)
{
    (void)arg;
    (void)error;
    return piece.data[0] == '\0' || (piece.len > 2 && memcmp(piece.data + 1, "{\"", 2) == 0) ? 1
                                                                                             : 2;
}

static int read_initial_offsets(void *arg, const char *source)
{
    struct checkpoint_reader *r = arg;
    char name[NAME_MAX + sizeof "sources//0"];
    snprintf(name, sizeof name, "sources/%s/0", source);
    KRC_TRY(krc_location_path(r->path, r->checkpoint->path, name, r->error));
    int rc = has_fact(r, source, IS_OTHER) ? 0 : krc_has_file(r->checkpoint->path, name, r->error);
    if (rc == 1 && !has_fact(r, source, IS_KAFKA))
        rc = krc_hadoop_read(r->path, sniff_initial, NULL, r->error);
    if (rc != 1)
        return rc;
    KRC_TRY(open_log_file(r, name));
    r->next = 1; /* Spark skips this byte, which editors turn into a blank */
    bool is_old =
        r->text->len >= 2 && r->text->data[1] == '{'; /* Spark 2.1.0: a length, no version */
    if (!is_old && (r->text->len < 2 || r->text->data[0] > ' '))
        return krc_fail(r->error, KRC_E_CORRUPT,
                        "%s is damaged: expected a zero byte and a version", r->path);
    r->all->list[r->all->count - 1].has_length =
        is_old && r->text->data[0] == (uint8_t)(r->text->len - 1);
    if (!is_old)
        KRC_TRY(read_log_version(r, INITIAL_VERSION));
    (void)next_log_line(r);
    KRC_TRY(read_source_line(
        r, source, has_fact(r, source, HAS_POSITION) ? r->initial_role : KRC_SITE_POSITION));
    return require_log_end(r);
}

/* ---- The directory --------------------------------------------------------------------------- */

static int read_batch_files(struct checkpoint_reader *r, const struct batch_ids *ids)
{
    struct krc_spark_checkpoint *c = r->checkpoint;
    c->last_batch = ids->count > 0 ? ids->list[ids->count - 1] : -1;
    size_t finished = ids->count - (c->last_commit < c->last_batch);
    if (c->last_commit > c->last_batch || (finished == 0 && c->last_batch > 0))
        return krc_fail(r->error, KRC_E_CORRUPT,
                        "%s is damaged: offsets/%" PRId64
                        " is missing; copy a checkpoint only while its query is stopped",
                        c->path,
                        c->last_commit > c->last_batch ? c->last_commit : c->last_batch - 1);
    for (size_t i = 0; i < ids->count; i++)
        KRC_TRY(read_batch_file(r, ids->list[i],
                                i == finished                    ? KRC_SITE_END
                                : i + 1 == finished              ? KRC_SITE_POSITION
                                : ids->list[i] == c->last_commit ? KRC_SITE_FALLBACK
                                                                 : KRC_SITE_HISTORY));
    /* Spark deletes batch 0 only after later ones have finished */
    bool may_start_over = c->last_commit < 0 && ids->count > 0 && ids->list[0] == 0;
    r->initial_role = may_start_over ? KRC_SITE_FALLBACK : KRC_SITE_HISTORY;
    return KRC_OK;
}

static int check_last_commit(struct checkpoint_reader *r)
{
    char name[32];
    if (r->checkpoint->last_commit < 0)
        return KRC_OK;
    snprintf(name, sizeof name, "commits/%" PRId64, r->checkpoint->last_commit);
    KRC_TRY(open_log_file(r, name));
    KRC_TRY(read_log_version(r, COMMIT_LOG_VERSION));
    return pass_settings(r);
}

static int check_query_id(struct checkpoint_reader *r)
{
    struct krc_json *root;
    int exists = krc_has_file(r->checkpoint->path, "metadata", r->error);
    if (exists <= 0)
        return exists;
    KRC_TRY(open_log_file(r, "metadata"));
    int rc = krc_json_parse(&root, (struct krc_bytes){r->text->data, r->text->len}, r->error);
    krc_json_free(root);
    if (rc < 0)
        krc_error_in(r->error, "%s", r->path);
    return rc;
}

static int read_checkpoint_logs(struct checkpoint_reader *r, struct batch_ids *ids)
{
    char sources[PATH_MAX];
    struct krc_spark_checkpoint *c = r->checkpoint;
    /* commits first: in a running query, they then cannot seem to be ahead */
    KRC_TRY(find_last_batch(c->path, "commits", &c->last_commit, r->error));
    KRC_TRY(list_batches(c->path, "offsets", ids, r->error));
    KRC_TRY(read_batch_files(r, ids));
    KRC_TRY(krc_location_path(sources, c->path, "sources", r->error));
    int has_sources = krc_has_file(c->path, "sources", r->error);
    KRC_TRY(has_sources);
    if (has_sources)
        KRC_TRY(krc_location_list(sources, read_initial_offsets, r, r->error));
    if (r->all->count == 0)
        return krc_fail(
            r->error, KRC_E_INVALID,
            "%s is a directory, but not a checkpoint of Spark: it has no file offsets/N", c->path);
    for (size_t i = 0; i < r->all->site_count; i++)
        if (r->all->sites[i].role == KRC_SITE_END &&
            !has_fact(r, r->all->sites[i].source, HAS_POSITION))
            c->unstarted = r->all->sites[i].source;
    KRC_TRY(check_last_commit(r));
    return check_query_id(r);
}

int krc_spark_checkpoint_read(struct krc_spark_checkpoint *checkpoint, struct krc_documents *all,
                              krc_error *error)
{
    struct checkpoint_reader r = {.checkpoint = checkpoint, .all = all, .error = error};
    struct batch_ids ids = {0};
    int rc = read_checkpoint_logs(&r, &ids);
    free(ids.list);
    krc_partition_map_free(&r.facts);
    return rc;
}
