/*
 * Keeps tokens, and decides when to get a new one.  The lock is not held while a token is being
 * fetched.
 */
#include "kafka/security/token_cache.h"

#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/retry.h"

enum { POLL_MS = 5 };

/* A cached token.  Its times are wall-clock times, like the times inside tokens. */
struct entry {
    struct entry *next;
    struct krc_token token; /* all zero if no token is cached */
    uint64_t id;
    int64_t due_ms; /* when to get a new token: at renewal time, or after the backoff */
    bool is_fetching;
    int failures;      /* the number of consecutive failures to get a token */
    krc_error failure; /* the error of the last failed attempt */
    char *key;
};

struct krc_token_cache {
    atomic_size_t shares;
    pthread_mutex_t lock;
    uint64_t last_id;
    struct entry *entries;
};

struct krc_token_cache *krc_token_cache_new(void)
{
    struct krc_token_cache *cache = calloc(1, sizeof *cache);
    if (cache != NULL && pthread_mutex_init(&cache->lock, NULL) == 0)
        return krc_token_cache_share(cache);
    free(cache);
    return NULL;
}

struct krc_token_cache *krc_token_cache_share(struct krc_token_cache *cache)
{
    atomic_fetch_add(&cache->shares, 1);
    return cache;
}

void krc_token_cache_free(struct krc_token_cache *cache)
{
    if (cache == NULL || atomic_fetch_sub(&cache->shares, 1) > 1)
        return;
    for (struct entry *entry; (entry = cache->entries) != NULL;) {
        cache->entries = entry->next;
        krc_token_free(entry->token.text);
        krc_token_free(entry->key); /* wipe the key, which contains the client's secret */
        free(entry);
    }
    pthread_mutex_destroy(&cache->lock);
    free(cache);
}

void krc_token_cache_forget(struct krc_token_cache *cache, uint64_t id)
{
    pthread_mutex_lock(&cache->lock);
    for (struct entry *entry = cache->entries; entry != NULL; entry = entry->next)
        if (entry->id == id) {
            krc_token_free(entry->token.text);
            entry->token = (struct krc_token){0};
        }
    pthread_mutex_unlock(&cache->lock);
}

/* Builds the cache key from all settings that determine which token is issued.  NULL: out of
 * memory. */
static char *key_of(const struct krc_token_source *s)
{
    const char *scope = s->scope != NULL ? s->scope : "";
    char *key;
    int len = s->callback != NULL
                  ? asprintf(&key, "%jx(%p)", (uintmax_t)(uintptr_t)s->callback, s->callback_arg)
              : s->url == NULL ? asprintf(&key, "$ %s", s->command)
                               : asprintf(&key, "%d %s\n%s\n%s\n%s", s->encodes, s->url,
                                          s->client_id, s->client_secret, scope);
    return len < 0 ? NULL : key;
}

static struct entry *find_or_add(const struct krc_token_source *source)
{
    char *key = key_of(source);
    struct entry *entry = key != NULL ? source->cache->entries : NULL;
    while (entry != NULL && strcmp(entry->key, key) != 0)
        entry = entry->next;
    if (key == NULL || entry != NULL || (entry = malloc(sizeof *entry)) == NULL) {
        krc_token_free(key);
        return entry;
    }
    *entry = (struct entry){.next = source->cache->entries, .key = key};
    return source->cache->entries = entry;
}

static bool is_valid(const struct entry *entry)
{
    return krc_now_ms() < entry->token.expires_ms;
}

/* Stores a new token and schedules its renewal.  A token that does not say when it expires is
 * shared for the minimum period. */
static void keep(struct entry *entry, const struct krc_token_source *source, struct krc_token token)
{
    int64_t now_ms = krc_now_ms();
    krc_token_free(entry->token.text);
    entry->token = token;
    entry->id = ++source->cache->last_id;
    entry->failures = 0;
    entry->failure.code = KRC_OK;
    entry->due_ms =
        token.expires_ms == INT64_MAX
            ? now_ms + source->renewal.min_period_ms
            : krc_renewal_ms(&source->renewal, token.issued_ms, token.expires_ms, now_ms);
}

static void back_off(struct entry *entry, const struct krc_token_source *source,
                     const krc_error *failure)
{
    int64_t now_ms = krc_now_ms(), most = source->backoff_max_ms;
    int64_t first = source->backoff_ms < most ? source->backoff_ms : most;
    entry->failure = *failure;
    entry->due_ms = now_ms;
    if (first > 0)
        entry->due_ms += krc_retry_wait_ms(first, most, entry->failures++, (uint64_t)now_ms);
    if (entry->token.expires_ms == INT64_MAX) /* a token with an unknown expiry may have expired */
        entry->token.expires_ms = 0;
}

/* Gets a token, with the lock released.  An interrupted attempt says nothing about the source, so
 * it is not recorded as a failure for other callers. */
static int fetch(struct entry *entry, const struct krc_token_source *source, krc_error *error)
{
    struct krc_token token;
    krc_error failure;
    entry->is_fetching = true;
    pthread_mutex_unlock(&source->cache->lock);
    int rc = krc_token_get(source, &token, &failure);
    int interrupted = krc_check_interrupt(&source->interrupt, "getting a token", error);
    pthread_mutex_lock(&source->cache->lock);
    entry->is_fetching = false;
    if (rc >= 0)
        keep(entry, source, token);
    else if (interrupted == KRC_OK)
        back_off(entry, source, &failure);
    return interrupted;
}

static int wait_for_others(const struct entry *entry, const struct krc_token_source *source,
                           krc_error *error)
{
    int rc = KRC_OK;
    while (entry->is_fetching && rc == KRC_OK) {
        pthread_mutex_unlock(&source->cache->lock);
        poll(NULL, 0, POLL_MS);
        rc = krc_check_interrupt(&source->interrupt, "getting a token", error);
        pthread_mutex_lock(&source->cache->lock);
    }
    return rc;
}

static int get_locked(const struct krc_token_source *source, struct krc_credential *credential,
                      krc_error *error)
{
    struct entry *entry = find_or_add(source);
    if (entry == NULL)
        return krc_fail_nomem(error, sizeof *entry);
    KRC_TRY(wait_for_others(entry, source, error));
    credential->is_reused =
        krc_now_ms() < entry->due_ms &&
        (is_valid(entry) || krc_token_is_retriable(source, entry->failure.code));
    if (!credential->is_reused)
        KRC_TRY(fetch(entry, source, error));
    if (entry->failure.code != KRC_OK) {
        *error = entry->failure;
        if (!is_valid(entry))
            return error->code;
        credential->is_reused = true;
    }
    credential->id = entry->id;
    if (is_valid(entry) && entry->token.expires_ms != INT64_MAX)
        credential->renew_ms = entry->due_ms;
    credential->token = strdup(entry->token.text);
    if (credential->token == NULL)
        return krc_fail_nomem(error, strlen(entry->token.text) + 1);
    return entry->failure.code == KRC_OK ? KRC_OK : KRC_NOT_RENEWED;
}

int krc_token_cache_get(const struct krc_token_source *source, struct krc_credential *credential,
                        krc_error *error)
{
    *credential = (struct krc_credential){.renew_ms = INT64_MAX};
    if (source->file != NULL) {
        struct krc_token token;
        KRC_TRY(krc_token_get(source, &token, error));
        credential->token = token.text;
        return KRC_OK;
    }
    pthread_mutex_lock(&source->cache->lock);
    int rc = get_locked(source, credential, error);
    pthread_mutex_unlock(&source->cache->lock);
    return rc;
}
