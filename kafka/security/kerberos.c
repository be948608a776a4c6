/*
 * All calls of MIT's Kerberos library, which is loaded at run time.
 */
#include "kafka/security/kerberos.h"

#include "base/library.h"

#ifdef KRC_WITH_KERBEROS

#include <gssapi/gssapi_krb5.h>
#include <stdio.h>

#include "base/clock.h"

#define KRC_KERBEROS_FUNCTIONS(X) \
    X(gss_delete_sec_context)     \
    X(gss_display_status)         \
    X(gss_import_name)            \
    X(gss_init_sec_context)       \
    X(gss_krb5_import_cred)       \
    X(gss_release_buffer)         \
    X(gss_release_cred)           \
    X(gss_release_name)           \
    X(gss_unwrap)                 \
    X(gss_wrap)                   \
    X(krb5_build_principal_ext)   \
    X(krb5_cc_cache_match)        \
    X(krb5_cc_close)              \
    X(krb5_cc_default)            \
    X(krb5_cc_destroy)            \
    X(krb5_cc_get_principal)      \
    X(krb5_cc_initialize)         \
    X(krb5_cc_new_unique)         \
    X(krb5_cc_resolve)            \
    X(krb5_cc_retrieve_cred)      \
    X(krb5_cc_store_cred)         \
    X(krb5_free_context)          \
    X(krb5_free_cred_contents)    \
    X(krb5_free_error_message)    \
    X(krb5_free_principal)        \
    X(krb5_get_error_message)     \
    X(krb5_get_init_creds_keytab) \
    X(krb5_get_renewed_creds)     \
    X(krb5_init_context)          \
    X(krb5_kt_close)              \
    X(krb5_kt_default)            \
    X(krb5_kt_resolve)            \
    X(krb5_parse_name)
#define KRC_KERBEROS_POINTER(function) __typeof__(function) *(function);
#define KRC_KERBEROS_NAME(function) #function "\0"

static struct {
    KRC_KERBEROS_FUNCTIONS(KRC_KERBEROS_POINTER)
} mit;

/* Loading the GSSAPI library also loads libkrb5. */
static struct krc_library library = {
#ifdef __APPLE__
    .file = "libgssapi_krb5.2.2.dylib",
#else
    .file = "libgssapi_krb5.so.2",
#endif
    .purpose = "MIT Kerberos, which GSSAPI needs",
    .cure = "install it (Debian: libgssapi-krb5-2)",
    .uses_openssl = true, /* on some systems */
    .names = KRC_KERBEROS_FUNCTIONS(KRC_KERBEROS_NAME),
    .pointers = &mit,
};

struct krc_kerberos {
    const struct krc_kerberos_settings *settings;
    krb5_context context;
    krb5_principal client; /* NULL: not known yet */
    krb5_creds tgt;        /* the ticket-granting ticket; all zero until there is one */
    krb5_ccache memory;    /* an in-memory cache with `tgt` and the tickets for brokers */
    uint64_t id;           /* identifies the current content of `memory` */
    bool is_used;          /* these tickets have been handed to a caller */
    int64_t renew_ms;
};

struct krc_gssapi {
    enum { FIRST, ESTABLISHING, CHOOSING_LAYER, FINISHED } state;
    gss_name_t broker;
    gss_ctx_id_t context;
    gss_buffer_desc message; /* the next message for the broker */
};

static int code_of(krb5_error_code code)
{
    return code == KRB5_KDC_UNREACH || code == KRB5KDC_ERR_SVC_UNAVAILABLE ? KRC_E_IO
                                                                           : KRC_E_REFUSED;
}

/* ---- The ticket-granting ticket ------------------------------------------------------------- */

static int check(const struct krc_kerberos *k, krb5_error_code code, const char *what,
                 const char *advice, krc_error *error)
{
    if (code == 0)
        return KRC_OK;
    const char *why = mit.krb5_get_error_message(k->context, code);
    int rc = krc_fail(error, code_of(code), "%s: %s; %s", what, why,
                      code_of(code) == KRC_E_IO ? "check the KDC and krb5.conf" : advice);
    mit.krb5_free_error_message(k->context, why);
    return rc;
}

static int64_t ms_of(krb5_timestamp time)
{
    return (int64_t)(uint32_t)time * 1000; /* unsigned, for times after 2038 */
}

static bool is_valid(const struct krc_kerberos *k)
{
    return krc_now_ms() < ms_of(k->tgt.times.endtime);
}

/* Stores a new ticket-granting ticket.  This drops the tickets for brokers, which expire with the
 * previous ticket-granting ticket. */
static krb5_error_code store(struct krc_kerberos *k)
{
    k->id++;
    k->is_used = false;
    krb5_error_code code = mit.krb5_cc_initialize(k->context, k->memory, k->tgt.client);
    return code != 0 ? code : mit.krb5_cc_store_cred(k->context, k->memory, &k->tgt);
}

/* Keeps whichever of `tgt` and the current ticket lasts longer, and frees the other. */
static krb5_error_code keep(struct krc_kerberos *k, krb5_creds *tgt)
{
    bool is_longer = ms_of(tgt->times.endtime) > ms_of(k->tgt.times.endtime);
    mit.krb5_free_cred_contents(k->context, is_longer ? &k->tgt : tgt);
    if (!is_longer)
        return 0;
    k->tgt = *tgt;
    return store(k);
}

static krb5_error_code read_tgt(struct krc_kerberos *k, krb5_ccache cache)
{
    krb5_creds wanted = {0}, tgt;
    krb5_error_code code =
        k->client != NULL ? 0 : mit.krb5_cc_get_principal(k->context, cache, &k->client);
    if (code != 0)
        return code;
    const krb5_data *realm = &k->client->realm;
    wanted.client = k->client;
    code = mit.krb5_build_principal_ext(k->context, &wanted.server, realm->length, realm->data,
                                        KRB5_TGS_NAME_SIZE, KRB5_TGS_NAME, realm->length,
                                        realm->data, 0);
    if (code == 0)
        code = mit.krb5_cc_retrieve_cred(k->context, cache, 0, &wanted, &tgt);
    mit.krb5_free_principal(k->context, wanted.server);
    return code != 0 ? code : keep(k, &tgt);
}

static int from_cache(struct krc_kerberos *k, krc_error *error)
{
    const char *name = k->settings->cache;
    krb5_ccache cache;
    krb5_error_code code = *name != '\0' ? mit.krb5_cc_resolve(k->context, name, &cache)
                           : k->client != NULL
                               ? mit.krb5_cc_cache_match(k->context, k->client, &cache)
                               : mit.krb5_cc_default(k->context, &cache);
    if (code == 0) {
        code = read_tgt(k, cache);
        mit.krb5_cc_close(k->context, cache);
    }
    return check(k, code, "no Kerberos ticket", "run kinit, or set sasl.kerberos.keytab", error);
}

static int from_keytab(struct krc_kerberos *k, krc_error *error)
{
    const char *name = k->settings->keytab;
    krb5_keytab keytab;
    krb5_creds tgt;
    krb5_error_code code = *name != '\0' ? mit.krb5_kt_resolve(k->context, name, &keytab)
                                         : mit.krb5_kt_default(k->context, &keytab);
    if (code == 0) {
        code = mit.krb5_get_init_creds_keytab(k->context, &tgt, k->client, keytab, 0, NULL, NULL);
        mit.krb5_kt_close(k->context, keytab);
    }
    return check(k, code != 0 ? code : keep(k, &tgt),
                 "cannot get a Kerberos ticket with the keytab",
                 "check that it has the principal's current key (klist -k)", error);
}

static int renew(struct krc_kerberos *k, krc_error *error)
{
    krb5_creds tgt;
    if (!is_valid(k))
        return krc_fail(error, KRC_E_REFUSED, "the Kerberos ticket has expired; run kinit");
    if (ms_of(k->tgt.times.renew_till) <= ms_of(k->tgt.times.endtime))
        return krc_fail(error, KRC_E_REFUSED,
                        "the Kerberos ticket expires soon, and is not renewable; run kinit");
    krb5_error_code code = mit.krb5_get_renewed_creds(k->context, &tgt, k->client, k->memory, NULL);
    return check(k, code != 0 ? code : keep(k, &tgt), "cannot renew the Kerberos ticket",
                 "run kinit", error);
}

/* Gets a newer ticket-granting ticket.  The ticket cache is tried first, because somebody may have
 * run kinit meanwhile. */
static int get_newer(struct krc_kerberos *k, krc_error *error)
{
    uint64_t before = k->id;
    int rc = k->settings->cache != NULL ? from_cache(k, error) : KRC_OK;
    if (k->id != before && is_valid(k))
        return rc;
    if (k->settings->keytab != NULL)
        return from_keytab(k, error);
    return k->tgt.client != NULL ? renew(k, error) : rc;
}

static int refresh(struct krc_kerberos *k, krc_error *error)
{
    if (is_valid(k) && krc_now_ms() < k->renew_ms)
        return KRC_OK;
    int rc = get_newer(k, error);
    const krb5_ticket_times *times = &k->tgt.times;
    k->renew_ms = krc_renewal_ms(&k->settings->renewal,
                                 ms_of(times->starttime != 0 ? times->starttime : times->authtime),
                                 ms_of(times->endtime), krc_now_ms());
    return rc < 0 && is_valid(k) ? KRC_NOT_RENEWED : rc;
}

/* ---- Security contexts ---------------------------------------------------------------------- */

static int check_gss(OM_uint32 major, OM_uint32 minor, const char *what, krc_error *error)
{
    gss_buffer_desc why = {0};
    OM_uint32 ignored, more = 0;
    krb5_error_code code = (krb5_error_code)minor;
    if (!GSS_ERROR(major))
        return KRC_OK;
    mit.gss_display_status(&ignored, minor != 0 ? minor : major,
                           minor != 0 ? GSS_C_MECH_CODE : GSS_C_GSS_CODE, GSS_C_NO_OID, &more,
                           &why);
    int rc = krc_fail(error, code_of(code), "%s: %.*s%s", what, (int)why.length,
                      why.value != NULL ? (const char *)why.value : "",
                      code == KRB5KDC_ERR_S_PRINCIPAL_UNKNOWN
                          ? "; check sasl.kerberos.service.name and the broker's host name"
                          : "");
    mit.gss_release_buffer(&ignored, &why);
    return rc;
}

/* Runs one step of establishing the security context.  Only the first call needs tickets, and may
 * talk to the KDC. */
static OM_uint32 establish(struct krc_gssapi *g, gss_cred_id_t tickets, gss_buffer_t from_broker,
                           OM_uint32 *minor)
{
    return mit.gss_init_sec_context(minor, tickets, &g->context, g->broker, GSS_C_NO_OID,
                                    GSS_C_MUTUAL_FLAG | GSS_C_SEQUENCE_FLAG | GSS_C_INTEG_FLAG, 0,
                                    GSS_C_NO_CHANNEL_BINDINGS, from_broker, NULL, &g->message, NULL,
                                    NULL);
}

static int begin_context(const struct krc_kerberos *k, const char *host, struct krc_gssapi **out,
                         krc_error *error)
{
    char host_based[] = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x01\x04"; /* RFC 2743, section 4.1 */
    char name[1024];
    gss_cred_id_t tickets = GSS_C_NO_CREDENTIAL;
    OM_uint32 minor;
    struct krc_gssapi *g = *out = calloc(1, sizeof *g);
    if (g == NULL)
        return krc_fail_nomem(error, sizeof *g);
    snprintf(name, sizeof name, "%s@%s", k->settings->service, host);
    OM_uint32 major =
        mit.gss_import_name(&minor, &(gss_buffer_desc){strlen(name), name},
                            &(gss_OID_desc){sizeof host_based - 1, host_based}, &g->broker);
    if (!GSS_ERROR(major))
        major = mit.gss_krb5_import_cred(&minor, k->memory, NULL, NULL, &tickets);
    if (!GSS_ERROR(major))
        major = establish(g, tickets, GSS_C_NO_BUFFER, &minor);
    int rc = check_gss(major, minor, "cannot get a Kerberos ticket for the broker", error);
    mit.gss_release_cred(&minor, &tickets);
    return rc;
}

/*
 * The last messages, both wrapped (RFC 4752, section 3.1).  Kafka uses no security layer.
 *      1 byte: the security layers that are offered, or the chosen one; 3 bytes: their buffer size
 */
static int choose_layer(struct krc_gssapi *g, gss_buffer_t from_broker, krc_error *error)
{
    enum { NO_LAYER = 1 };
    uint8_t choice[4] = {NO_LAYER};
    gss_buffer_desc offer = {0};
    OM_uint32 minor, major = mit.gss_unwrap(&minor, g->context, from_broker, &offer, NULL, NULL);
    KRC_TRY(check_gss(major, minor, "invalid GSSAPI message from the broker", error));
    bool is_offered = offer.length == sizeof choice && (*(uint8_t *)offer.value & NO_LAYER) != 0;
    mit.gss_release_buffer(&minor, &offer);
    if (!is_offered)
        return krc_fail(error, KRC_E_REFUSED, "the broker requires a GSSAPI security layer");
    major = mit.gss_wrap(&minor, g->context, 0, GSS_C_QOP_DEFAULT,
                         &(gss_buffer_desc){sizeof choice, choice}, NULL, &g->message);
    return check_gss(major, minor, "cannot write a GSSAPI message", error);
}

int krc_gssapi_step(struct krc_gssapi *g, struct krc_bytes from_broker, struct krc_buffer *out,
                    krc_error *error)
{
    gss_buffer_desc in = {from_broker.len, (void *)(uintptr_t)from_broker.data};
    OM_uint32 major, minor;
    switch (g->state) {
    case FIRST:
        g->state = ESTABLISHING;
        break;
    case ESTABLISHING:
        major = establish(g, GSS_C_NO_CREDENTIAL, &in, &minor);
        KRC_TRY(check_gss(major, minor, "the broker does not prove its Kerberos identity", error));
        g->state = major == GSS_S_COMPLETE ? CHOOSING_LAYER : ESTABLISHING;
        break;
    case CHOOSING_LAYER:
        KRC_TRY(choose_layer(g, &in, error));
        g->state = FINISHED;
        break;
    case FINISHED:
        return KRC_OK;
    }
    int rc = krc_buffer_append(out, g->message.value, g->message.length, error);
    mit.gss_release_buffer(&minor, &g->message);
    return rc < 0 ? rc : 1;
}

void krc_gssapi_free(struct krc_gssapi *g)
{
    OM_uint32 minor;
    if (g == NULL)
        return;
    mit.gss_release_buffer(&minor, &g->message);
    mit.gss_delete_sec_context(&minor, &g->context, GSS_C_NO_BUFFER);
    mit.gss_release_name(&minor, &g->broker);
    free(g);
}

/* ---- Public functions ----------------------------------------------------------------------- */

int krc_kerberos_new(struct krc_kerberos **out, const struct krc_kerberos_settings *settings,
                     krc_error *error)
{
    *out = NULL;
    KRC_TRY(krc_library_load(&library, error));
    struct krc_kerberos *k = *out = calloc(1, sizeof *k);
    if (k == NULL)
        return krc_fail_nomem(error, sizeof *k);
    k->settings = settings;
    krb5_error_code code = mit.krb5_init_context(&k->context);
    if (code == 0)
        code = mit.krb5_cc_new_unique(k->context, "MEMORY", NULL, &k->memory);
    if (code == 0 && *settings->principal != '\0')
        code = mit.krb5_parse_name(k->context, settings->principal, &k->client);
    return check(k, code, "cannot set up Kerberos", "check krb5.conf and the principal", error);
}

void krc_kerberos_free(struct krc_kerberos *k)
{
    if (k != NULL && k->memory != NULL) {
        mit.krb5_cc_destroy(k->context, k->memory);
        mit.krb5_free_cred_contents(k->context, &k->tgt);
        mit.krb5_free_principal(k->context, k->client);
    }
    if (k != NULL)
        mit.krb5_free_context(k->context);
    free(k);
}

int krc_kerberos_get(struct krc_kerberos *k, const char *host, uint64_t refused,
                     struct krc_credential *credential, krc_error *error)
{
    *credential = (struct krc_credential){0};
    if (refused != 0 && refused == k->id)
        KRC_TRY(check(k, store(k), "cannot keep the Kerberos ticket", "try again", error));
    int rc = refresh(k, error);
    KRC_TRY(rc);
    *credential =
        (struct krc_credential){.id = k->id, .is_reused = k->is_used, .renew_ms = k->renew_ms};
    if (host == NULL)
        return rc;
    KRC_TRY(begin_context(k, host, &credential->context, error));
    k->is_used = true;
    return rc;
}

#else

static int refuse(krc_error *error)
{
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "krc was built without Kerberos, which sasl.mechanism GSSAPI needs; %s",
                    KRC_BUILD_WITH("libkrb5-dev"));
}

int krc_kerberos_new(struct krc_kerberos **kerberos, const struct krc_kerberos_settings *settings,
                     krc_error *error)
{
    (void)settings;
    *kerberos = NULL;
    return refuse(error);
}

void krc_kerberos_free(struct krc_kerberos *kerberos)
{
    (void)kerberos;
}

int krc_kerberos_get(struct krc_kerberos *kerberos, const char *host, uint64_t refused,
                     struct krc_credential *credential, krc_error *error)
{
    (void)kerberos, (void)host, (void)refused, (void)credential;
    return refuse(error);
}

int krc_gssapi_step(struct krc_gssapi *context, struct krc_bytes from_broker,
                    struct krc_buffer *out, krc_error *error)
{
    (void)context, (void)from_broker, (void)out;
    return refuse(error);
}

void krc_gssapi_free(struct krc_gssapi *context)
{
    (void)context;
}

#endif
