/*
 * Sets up an S3 client, and passes notes and interrupts between its background tasks and its owner.
 */
#include "archive/s3/client.h"

#include <stdio.h>

#include "base/kind.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/http_session.h"
#include "base/text.h"

enum { STOP_GRACE_MS = 2500 };

#define HOST_LETTERS "abcdefghijklmnopqrstuvwxyz0123456789-"

/* Servers and proxies remove empty parts, "." and ".." from a path, or refuse them. */
static bool is_plain_prefix(const char *prefix)
{
    for (size_t len; *prefix != '\0'; prefix += len + 1)
        if ((len = strcspn(prefix, "/")) <= 2 && strspn(prefix, ".") == len)
            return false;
    return true;
}

static int parse_url(struct krc_s3 *s3, const char *url, krc_error *error)
{
    const char *bucket = url + strlen(KRC_S3_SCHEME);
    size_t len = strspn(bucket, HOST_LETTERS "._ABCDEFGHIJKLMNOPQRSTUVWXYZ");
    if (len < 3 || len >= sizeof s3->bucket || (bucket[len] != '/' && bucket[len] != '\0'))
        return krc_fail(error, KRC_E_INVALID,
                        "invalid bucket name: write s3://BUCKET/PREFIX; for a server other than "
                        "AWS, set AWS_ENDPOINT_URL");
    memcpy(s3->bucket, bucket, len);
    const char *prefix = bucket + len + (bucket[len] == '/');
    for (len = strlen(prefix); len > 0 && prefix[len - 1] == '/';)
        len--;
    if (len > 0)
        snprintf(s3->prefix, sizeof s3->prefix, "%.*s/", (int)len, prefix);
    if (len <= KRC_S3_KEY_SIZE / 2 && is_plain_prefix(s3->prefix) && krc_is_utf8(prefix))
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "invalid prefix in \"%.600s\": use at most 512 bytes of UTF-8, without \"//\", "
                    "\"/./\" and \"/../\"",
                    s3->storage.location);
}

static int choose_encryption(struct krc_s3 *s3, krc_error *error)
{
    const char *kind = krc_config_text(s3->config, "s3.sse");
    const char *key = krc_config_text(s3->config, "s3.sse.kms.key.id");
    const char *tier = krc_config_text(s3->config, "s3.storage.class");
    if (strpbrk(kind, " \t\r\n") || strpbrk(key, " \t\r\n") || strpbrk(tier, " \t\r\n"))
        return krc_fail(error, KRC_E_INVALID,
                        "s3.sse, s3.sse.kms.key.id and s3.storage.class must each be one word: "
                        "remove the spaces");
    if (*kind != '\0' || *key != '\0')
        krc_build(&s3->encryption, "x-amz-server-side-encryption:%s\n", *kind ? kind : "aws:kms");
    if (*key != '\0')
        krc_build(&s3->encryption, "x-amz-server-side-encryption-aws-kms-key-id:%s\n", key);
    return krc_strbuf_check(&s3->encryption, error);
}

/* AWS's certificates do not cover a bucket with dots. */
static bool is_in_host(const struct krc_s3 *s3, const struct krc_aws_endpoint *e)
{
    enum { STYLE_AUTO, STYLE_PATH, STYLE_VIRTUAL };
    const char *style =
        krc_aws_profile_get(&s3->profiles, s3->profiles.chosen, "s3.addressing_style");
    if (s3->config->s3_addressing != STYLE_AUTO)
        return s3->config->s3_addressing == STYLE_VIRTUAL;
    if (style != NULL && strcasecmp(style, "auto") != 0)
        return strcasecmp(style, "virtual") == 0;
    return !e->is_custom && s3->bucket[strspn(s3->bucket, HOST_LETTERS)] == '\0';
}

int krc_s3_address(const struct krc_s3 *s3, const char *region, struct krc_aws_endpoint *e,
                   krc_error *error)
{
    struct krc_aws_endpoint server;
    KRC_TRY(krc_aws_endpoint_of(&server, &s3->profiles, "s3", region, error));
    *e = server;
    int len = is_in_host(s3, e)
                  ? snprintf(e->host, sizeof e->host, "%s.%s", s3->bucket, server.host)
                  : snprintf(e->path, sizeof e->path, "%s/%s", server.path, s3->bucket);
    return len < (int)sizeof e->path
               ? KRC_OK
               : krc_fail(error, KRC_E_INVALID, "the address of bucket %s is too long", s3->bucket);
}

static void watch(void *arg);

int krc_s3_init(struct krc_s3 *s3, const char *url, const krc_config *config, krc_error *error)
{
    struct krc_aws_endpoint endpoint;
    s3->config = config;
    s3->give_up_ms = INT64_MAX;
    s3->storage.connections = (int)config->s3_connections;
    pthread_mutex_init(&s3->mutex, NULL);
    krc_aws_credentials_init(&s3->credentials);
    KRC_TRY(parse_url(s3, url, error));
    KRC_TRY(choose_encryption(s3, error));
    KRC_TRY(krc_aws_profiles_load(&s3->profiles, NULL, error));
    const char *region = krc_aws_region(&s3->profiles);
    snprintf(s3->region, sizeof s3->region, "%s", region != NULL ? region : "us-east-1");
    KRC_TRY(krc_s3_address(s3, s3->region, &endpoint, error));
    s3->scratch = krc_scratch_new(krc_scratch_directory(), 2 * config->spool_memory_bytes);
    if (s3->scratch == NULL)
        return krc_fail_nomem(error, sizeof *s3);
    return krc_pool_new(&s3->storage.pool, s3->storage.connections, watch, s3, error);
}

void krc_s3_close(struct krc_storage *storage)
{
    struct krc_s3 *s3 = krc_s3_of(storage);
    krc_pool_free(s3->storage.pool);
    while (s3->session_count > 0)
        krc_http_session_free(s3->sessions[--s3->session_count]);
    krc_scratch_free(s3->scratch);
    krc_strbuf_free(&s3->encryption);
    krc_aws_profiles_free(&s3->profiles);
    krc_aws_credentials_free(&s3->credentials);
    pthread_mutex_destroy(&s3->mutex);
}

/* ---- Errands --------------------------------------------------------------------------------- */

void krc_s3_give_up(struct krc_s3 *s3, int64_t delay_ms, const krc_error *why)
{
    pthread_mutex_lock(&s3->mutex);
    if (s3->give_up_ms == INT64_MAX)
        s3->why = *why;
    s3->give_up_ms = krc_least(s3->give_up_ms, krc_monotonic_ms() + delay_ms);
    pthread_mutex_unlock(&s3->mutex);
}

/*
 * Bytes that were sent may still be in the buffers of the kernel or of a proxy, where their progress
 * cannot be seen.  So they count as moving for as long as a very slow link would need for them.
 */
void krc_s3_note_progress(struct krc_s3 *s3, size_t unanswered_bytes)
{
    enum { SLOW_BYTES_PER_MS = 4, BUFFERED_MAX_MS = 20000 };
    int64_t buffered_ms = krc_least((int64_t)unanswered_bytes / SLOW_BYTES_PER_MS, BUFFERED_MAX_MS);
    pthread_mutex_lock(&s3->mutex);
    s3->progress_ms = krc_greatest(s3->progress_ms, krc_monotonic_ms() + buffered_ms);
    pthread_mutex_unlock(&s3->mutex);
}

static void pass_interrupt_on(struct krc_s3 *s3, const krc_error *why)
{
    pthread_mutex_lock(&s3->mutex);
    if (!s3->is_stopping) /* a server that has just returned from an outage gets its chance */
        s3->progress_ms = krc_greatest(s3->progress_ms, krc_monotonic_ms());
    s3->is_stopping = true;
    int64_t silent_ms = s3->active_requests > 0 ? krc_monotonic_ms() - s3->progress_ms : 0;
    pthread_mutex_unlock(&s3->mutex);
    if (s3->storage.stop_silence_ms == 0)
        krc_s3_give_up(s3, STOP_GRACE_MS, why);
    else if (silent_ms >= s3->storage.stop_silence_ms)
        krc_s3_give_up(s3, 0, why);
}

void krc_s3_cancel(struct krc_storage *storage, const krc_error *why)
{
    struct krc_s3 *s3 = krc_s3_of(storage);
    pthread_mutex_lock(&s3->mutex);
    s3->give_up_ms = why != NULL ? 0 : INT64_MAX;
    if (why != NULL)
        s3->why = *why;
    pthread_mutex_unlock(&s3->mutex);
}

/* In the owner's threads: reports a wait, and passes an interrupt on. */
static void watch(void *arg)
{
    struct krc_s3 *s3 = arg;
    const krc_config *config = s3->config;
    struct krc_event note = krc_note_event(KRC_KIND_REMARK, "", "");
    krc_error why;
    if (krc_check_interrupt(&config->interrupt, "waiting for the bucket", &why) < 0)
        pass_interrupt_on(s3, &why);
    pthread_mutex_lock(&s3->mutex);
    snprintf(note.message, sizeof note.message, "%s", s3->note);
    s3->note[0] = '\0';
    pthread_mutex_unlock(&s3->mutex);
    if (note.message[0] != '\0' && config->note != NULL)
        config->note(config->note_arg, &note);
}
