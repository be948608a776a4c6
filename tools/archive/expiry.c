/*
 * Reads and writes the expiry records, which list the files that were pruned.
 *
 * A record is the head of a sealed object.  tests/models/spin/prune.pml checks how it is used.
 */
#include "archive/expiry.h"

#include "base/bytes.h"
#include "base/vec.h"
#include "util/cleanup.h"

/* The index of the first range that does not end before the offset. */
static size_t first_expired(const struct krc_expired *e, int64_t offset)
{
    return krc_count_below(offset, e->list, e->count, sizeof *e->list,
                           offsetof(struct krc_expired_range, to));
}

int64_t krc_expired_skip(const struct krc_expired *e, int64_t offset)
{
    size_t at = first_expired(e, offset);
    return at < e->count && e->list[at].from <= offset ? e->list[at].to : offset;
}

bool krc_expired_has_file(const struct krc_expired *e, int64_t from, int64_t to)
{
    return krc_expired_skip(e, from) > from && to <= e->list[first_expired(e, from)].reach;
}

int krc_expired_add(struct krc_expired *e, int64_t from, int64_t next, int64_t reach,
                    krc_error *error)
{
    size_t at = first_expired(e, from), end = at + 1;
    struct krc_expired_range r = {from, krc_least(next, reach), reach};
    KRC_TRY(KRC_MAKE_GAP(e->list, e->count, at, error));
    for (e->count++; end < e->count && e->list[end].from <= r.to; end++) {
        r.from = krc_least(r.from, e->list[end].from);
        r.reach = krc_greatest(r.reach, e->list[end].reach);
        r.to = krc_greatest(krc_least(next, r.reach), e->list[end].to);
    }
    e->list[at] = r;
    memmove(&e->list[at + 1], &e->list[end], (e->count - end) * sizeof r);
    e->count -= end - at - 1;
    return KRC_OK;
}

/* ---- The record ------------------------------------------------------------------------------ */

/* 0: it is not valid. */
static int take_expired(const struct krc_json *row, krc_expired_fn *find, void *arg,
                        krc_error *error)
{
    const struct krc_expiry_key key = {krc_json_text_of(row, "topic"),
                                       (int32_t)krc_json_natural_of(row, "partition", INT32_MAX),
                                       (int32_t)krc_json_natural_of(row, "history", INT32_MAX - 1),
                                       krc_json_text_of(row, "origin")};
    const struct krc_expired_range r = {krc_json_natural_of(row, "from", INT64_MAX),
                                        krc_json_natural_of(row, "to", INT64_MAX),
                                        krc_json_natural_of(row, "reach", INT64_MAX)};
    if (key.topic == NULL || key.origin == NULL || r.from < 0 || r.to < r.from || r.reach < r.to)
        return 0;
    struct krc_expired *expired = find(arg, &key);
    if (expired != NULL) {
        expired->newest_ms = krc_greatest(krc_json_natural_of(row, "newest", INT64_MAX), 0);
        KRC_TRY(krc_expired_add(expired, r.from, r.to, r.reach, error));
    }
    return 1;
}

int krc_expiry_read(struct krc_storage *s, int64_t number, krc_expired_fn *find, void *arg,
                    krc_error *error)
{
    struct krc_buffer text = {0};
    struct krc_json *head;
    if (number == 0)
        return KRC_OK;
    struct krc_object_name name = krc_series_name(KRC_EXPIRY, number);
    int rc = krc_sealed_get(s, name.text, &text, &head, error);
    const struct krc_json *rows = krc_json_member(head, "expired");
    if (rc > 0)
        rc = rows != NULL && krc_json_natural_of(head, "number", INT64_MAX) == number;
    for (const struct krc_json *row = krc_json_items(rows); rc > 0 && row != NULL; row = row->next)
        rc = take_expired(row, find, arg, error);
    krc_json_free(head);
    krc_buffer_free(&text);
    return rc == 0 ? krc_sealed_refuse(s, name.text, error) : rc;
}

struct one_history {
    const struct krc_expiry_key *key;
    struct krc_expired expired;
};

static struct krc_expired *if_same_history(void *arg, const struct krc_expiry_key *key)
{
    struct one_history *h = arg;
    return key->partition == h->key->partition && key->history == h->key->history &&
                   strcmp(key->topic, h->key->topic) == 0 &&
                   strcmp(key->origin, h->key->origin) == 0
               ? &h->expired
               : NULL;
}

int krc_expiry_skip_now(struct krc_storage *s, const struct krc_expiry_key *key, int64_t known,
                        int64_t *offset, krc_error *error)
{
    struct one_history h = {.key = key};
    int64_t number, asked = *offset;
    KRC_TRY(krc_series_find(s, KRC_EXPIRY, 0, &number, error));
    int rc = number > known ? krc_expiry_read(s, number, if_same_history, &h, error) : KRC_OK;
    *offset = krc_expired_skip(&h.expired, asked);
    free(h.expired.list);
    return rc < 0 ? rc : *offset > asked;
}

void krc_expiry_print(struct krc_strbuf *ranges, const struct krc_expiry_key *key,
                      const struct krc_expired *e)
{
    for (size_t i = 0; i < e->count; i++) {
        krc_build_comma(ranges);
        krc_build(ranges,
                  "{\"topic\":\"%s\",\"partition\":%d,\"history\":%d,\"origin\":", key->topic,
                  (int)key->partition, (int)key->history);
        krc_build_json(ranges, key->origin);
        if (e->newest_ms > 0)
            krc_build(ranges, ",\"newest\":%lld", (long long)e->newest_ms);
        krc_build(ranges, ",\"from\":%lld,\"to\":%lld,\"reach\":%lld}", (long long)e->list[i].from,
                  (long long)e->list[i].to, (long long)e->list[i].reach);
    }
}

/* The object may be from an attempt whose response was lost. */
static int require_same_record(struct krc_storage *s, const char *name,
                               const struct krc_strbuf *head, krc_error *error)
{
    KRC_AUTO(krc_buffer_free) struct krc_buffer text = {0};
    KRC_TRY(krc_storage_get(s, name, &text, error));
    if (strstr((const char *)text.data, krc_built(head)) == NULL)
        return krc_fail(error, KRC_E_BUSY,
                        "another prune has changed %s since this prune was planned: nothing was "
                        "deleted; run the prune again",
                        s->location);
    return KRC_OK;
}

int krc_expiry_write(struct krc_storage *s, int64_t number, const struct krc_strbuf *ranges,
                     krc_error *error)
{
    struct krc_object_name name = krc_series_name(KRC_EXPIRY, number);
    struct krc_strbuf head = {.has_failed = ranges->has_failed};
    krc_build(&head, "\"number\":%lld,\"expired\":[%s]", (long long)number, krc_built(ranges));
    int rc = krc_sealed_put(s, name.text, &head, "", KRC_IF_ABSENT, error);
    if (rc == 0)
        rc = require_same_record(s, name.text, &head, error);
    krc_strbuf_free(&head);
    return rc;
}
