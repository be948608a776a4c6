/*
 * Keeps the schema ids that avro:FILE accepts, and refuses the records of all others.
 */
#include "output/decode/writer_ids.h"

#include <stdio.h>
#include <unistd.h>

#include "base/vec.h"
#include "output/decode/fingerprint.h"

struct topic_entry {
    struct krc_topic_ids ids;
    bool is_assumed; /* the first id is from a record of this run */
};

void krc_writer_ids_init(struct krc_writer_ids *w)
{
    *w = (struct krc_writer_ids){0};
    pthread_mutex_init(&w->mutex, NULL);
}

void krc_writer_ids_free(struct krc_writer_ids *w)
{
    free(w->named);
    krc_index_free(&w->topics);
    krc_arena_free(&w->arena);
    pthread_mutex_destroy(&w->mutex);
}

/* ---- Named ids ------------------------------------------------------------------------------- */

/* Returns the krc_schema_id_number of a decimal id or a UUID, or -1 if the text is neither. */
static int64_t parse_id(const char *text, size_t len)
{
    uint8_t uuid[16];
    if (len > 0 && len <= 18 && strspn(text, "0123456789") == len)
        return strtoll(text, NULL, 10);
    if (!krc_is_uuid_text((struct krc_bytes){(const uint8_t *)text, len}))
        return -1;
    for (size_t i = 0; i < sizeof uuid; i++, text += 2) {
        text += *text == '-';
        uuid[i] = (uint8_t)strtol((char[]){text[0], text[1], '\0'}, NULL, 16);
    }
    return krc_schema_id_number(&(struct krc_schema_id){KRC_ID_GUID, .bytes = uuid});
}

/* A file's name may contain a colon. */
int krc_writer_ids_parse(struct krc_writer_ids *w, char *argument, krc_error *error)
{
    char *colon = strrchr(argument, ':');
    if (colon == NULL || strchr(colon, '/') != NULL || access(argument, F_OK) == 0)
        return KRC_OK;
    *colon = '\0';
    for (char *rest = colon + 1; rest != NULL;) {
        const char *text = strsep(&rest, ",");
        KRC_TRY(KRC_GROW(w->named, w->named_count, error));
        if ((w->named[w->named_count++] = parse_id(text, strlen(text))) < 0)
            return krc_fail(error, KRC_E_INVALID,
                            "invalid schema id \"%s\" after the file \"%s\": use numbers or UUIDs, "
                            "as in avro:FILE:7,12",
                            text, argument);
    }
    return KRC_OK;
}

static bool is_named(const struct krc_writer_ids *w, int64_t id)
{
    for (size_t i = 0; i < w->named_count; i++)
        if (w->named[i] == id)
            return true;
    return false;
}

/* ---- The first id of each topic -------------------------------------------------------------- */

static uint64_t key_of(const char *topic)
{
    return krc_fingerprint(KRC_FINGERPRINT_EMPTY, topic, strlen(topic));
}

/* Hold the mutex.  NULL: out of memory. */
static struct topic_entry *entry_for(struct krc_writer_ids *w, const char *topic)
{
    struct topic_entry *entry = krc_index_find(&w->topics, key_of(topic));
    if (entry != NULL || (entry = krc_arena_take(&w->arena, sizeof *entry)) == NULL)
        return entry;
    *entry = (struct topic_entry){.ids = {-1, -1}};
    return krc_index_put(&w->topics, key_of(topic), entry, NULL) < 0 ? NULL : entry;
}

struct krc_topic_ids krc_writer_ids_of(struct krc_writer_ids *w, const char *topic)
{
    pthread_mutex_lock(&w->mutex);
    const struct topic_entry *entry = krc_index_find(&w->topics, key_of(topic));
    struct krc_topic_ids ids = entry != NULL ? entry->ids : (struct krc_topic_ids){-1, -1};
    pthread_mutex_unlock(&w->mutex);
    return ids;
}

int krc_writer_ids_restore(struct krc_writer_ids *w, const char *topic, struct krc_topic_ids stored,
                           krc_error *error)
{
    bool differs = false;
    pthread_mutex_lock(&w->mutex);
    struct topic_entry *entry = entry_for(w, topic);
    if (entry != NULL) {
        struct krc_topic_ids *ids = &entry->ids;
        differs = entry->is_assumed && stored.first >= 0 && stored.first != ids->first;
        ids->first = ids->first >= 0 ? ids->first : stored.first;
        ids->former = ids->former >= 0 ? ids->former : stored.former;
    }
    pthread_mutex_unlock(&w->mutex);
    return entry != NULL ? differs && w->named_count == 0 : krc_fail_nomem(error, sizeof *entry);
}

/* ---- Records --------------------------------------------------------------------------------- */

/* Of a UUID, only a hash is kept, so the message cannot name the first one. */
static int refuse_second(const struct krc_schema_id *frame, int64_t first, krc_error *error)
{
    char id[KRC_UUID_TEXT_SIZE], other[24] = "ID";
    if (first <= UINT32_MAX)
        snprintf(other, sizeof other, "%lld", (long long)first);
    krc_schema_id_text(frame, id);
    return krc_fail(
        error, KRC_E_CORRUPT,
        "%s is the topic's second schema id, so the file may mix up the fields of this "
        "record or of the earlier ones; decode as avro with a registry, or name the ids "
        "that the file fits, as in avro:FILE:%s,%s",
        id, other, id);
}

static int judge_id(const struct krc_writer_ids *w, struct krc_topic_ids known,
                    const struct krc_schema_id *frame, krc_error *error)
{
    int64_t id = krc_schema_id_number(frame);
    char text[KRC_UUID_TEXT_SIZE];
    if (w->named_count > 0)
        return is_named(w, id)
                   ? KRC_OK
                   : krc_fail(error, KRC_E_CORRUPT,
                              "the schema id %s is not listed in avro:FILE:ID,ID; add "
                              "it if the file fits it, or decode as avro with a registry",
                              krc_schema_id_text(frame, text));
    if (id == known.first || (known.first < 0 && id != known.former))
        return KRC_OK;
    if (id != known.former)
        return refuse_second(frame, known.first, error);
    krc_schema_id_text(frame, text);
    return krc_fail(error, KRC_E_CORRUPT,
                    "the schema id %s belongs to the output's former schema file; if the new file "
                    "fits it too, name all ids that it fits, as in avro:FILE:%s,ID",
                    text, text);
}

static uint64_t hash_of(const char *topic, int64_t id)
{
    return (uintptr_t)topic * UINT64_C(0x9e3779b97f4a7c15) + (uint64_t)id;
}

/* A frame with a fingerprint has no id. */
static bool needs_no_look_up(struct krc_writer_ids *w, const char *topic, int64_t id)
{
    return id < 0 || atomic_load_explicit(&w->last, memory_order_relaxed) == hash_of(topic, id);
}

int krc_writer_ids_check(struct krc_writer_ids *w, const char *topic,
                         const struct krc_schema_id *frame, krc_error *error)
{
    if (needs_no_look_up(w, topic, krc_schema_id_number(frame)))
        return KRC_OK;
    return krc_blame_schema(judge_id(w, krc_writer_ids_of(w, topic), frame, error), error);
}

/* Another thread may have decoded a record of another id since the check. */
int krc_writer_ids_accept(struct krc_writer_ids *w, const char *topic,
                          const struct krc_schema_id *frame, krc_error *error)
{
    int64_t id = krc_schema_id_number(frame);
    if (needs_no_look_up(w, topic, id))
        return KRC_OK;
    pthread_mutex_lock(&w->mutex);
    struct topic_entry *entry = entry_for(w, topic);
    int rc = entry != NULL ? judge_id(w, entry->ids, frame, error)
                           : krc_fail_nomem(error, sizeof *entry);
    if (entry != NULL && rc >= 0 && entry->ids.first < 0)
        *entry = (struct topic_entry){{id, entry->ids.former}, .is_assumed = true};
    pthread_mutex_unlock(&w->mutex);
    if (rc >= 0)
        atomic_store_explicit(&w->last, hash_of(topic, id), memory_order_relaxed);
    return krc_blame_schema(rc, error);
}
