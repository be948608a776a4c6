/*
 * Gets tokens and tickets, and hands them to the connections that wait for them.
 */
#include "consumer/driver/login.h"

#include <stdatomic.h>
#include <stdio.h>

#include "kafka/security/token_cache.h"

enum {
    TRIES = 2, /* a file or a command may fail for a moment */
    /* Allows for rounding in the two clocks, so that a renewal never comes before it is due. */
    ROUNDING_MS = 10,
    /* The minimum time between renewals, even just before a credential expires. */
    RENEWALS_APART_MS = 1000
};

enum state { IDLE, FOR_CONNECTION, RENEWING };

struct krc_login {
    struct krc_cluster *cluster;
    struct krc_client_identity *const *identity;
    struct krc_token_source tokens;
    struct krc_kerberos *kerberos; /* NULL if the login gets tokens instead of tickets */
    struct krc_iam *iam;           /* NULL unless krc signs tokens with AWS keys */
    /* The id of the Kerberos tickets or AWS keys that a broker has refused, or 0. */
    uint64_t refused;
    enum state state;
    /* In state FOR_CONNECTION, the connection that waits for credentials, or NULL once it has
     * closed. */
    struct krc_conn *conn;
    atomic_bool is_cancelled;
    /* When to renew the credential, on the loop's clock, or INT64_MAX for never. */
    int64_t renew_ms;
    bool has_warned; /* a failed renewal was reported since the last success */

    /* Unless the state is IDLE, these fields belong to the login thread. */
    char host[256];     /* a copy of the host name of `conn` */
    uint64_t to_forget; /* a copy of `refused` */
    struct krc_credential credential;
    int rc;
    krc_error error;
};

static bool is_cancelled(void *arg)
{
    struct krc_login *login = arg;
    return atomic_load(&login->is_cancelled);
}

int krc_login_new(struct krc_login **out, struct krc_client_identity *const *identity,
                  struct krc_cluster *cluster, krc_error *error)
{
    const struct krc_security *security = &(*identity)->security;
    struct krc_login *login = *out = calloc(1, sizeof *login);
    if (login == NULL)
        return krc_fail_nomem(error, sizeof *login);
    login->cluster = cluster;
    login->identity = identity;
    login->renew_ms = INT64_MAX;
    if (security->sasl_settings.mechanism != KRC_SASL_GSSAPI)
        return KRC_OK;
    return krc_kerberos_new(&login->kerberos, &security->kerberos, error);
}

void krc_login_free(struct krc_login *login)
{
    if (login != NULL)
        krc_kerberos_free(login->kerberos);
    free(login);
}

int64_t krc_login_deadline(const struct krc_login *login)
{
    return login->state == IDLE ? login->renew_ms : INT64_MAX;
}

bool krc_login_begin(struct krc_login *login)
{
    if (login->state != IDLE)
        return false;
    struct krc_conn *conn = login->cluster->nodes.conns;
    while (conn != NULL && !krc_conn_wants_token(conn))
        conn = conn->next;
    if (conn == NULL && login->cluster->link.now_ms < login->renew_ms)
        return false;
    login->state = conn != NULL ? FOR_CONNECTION : RENEWING;
    login->conn = conn;
    snprintf(login->host, sizeof login->host, "%s", conn != NULL ? conn->host : "");
    login->tokens = (*login->identity)->security.token_source;
    login->tokens.interrupt = (struct krc_interrupt){is_cancelled, login};
    login->iam = (*login->identity)->security.iam;
    login->to_forget = login->refused;
    atomic_store(&login->is_cancelled, false);
    return true;
}

void krc_login_run(struct krc_login *login)
{
    const char *host = login->state == RENEWING ? NULL : login->host;
    if (login->iam != NULL)
        login->rc =
            krc_linked_iam->get(login->iam, host, login->to_forget, &login->tokens.interrupt,
                                &login->credential, &login->error);
    else if (login->kerberos != NULL)
        login->rc = krc_kerberos_get(login->kerberos, host, login->to_forget, &login->credential,
                                     &login->error);
    else
        login->rc = krc_token_cache_get(&login->tokens, &login->credential, &login->error);
}

void krc_login_cancel(struct krc_login *login, const struct krc_conn *conn)
{
    if (login == NULL || (conn != NULL && conn != login->conn))
        return;
    login->conn = NULL;
    atomic_store(&login->is_cancelled, true);
}

void krc_login_refused(struct krc_login *login, uint64_t id)
{
    if (login->kerberos != NULL || login->iam != NULL)
        login->refused = id;
    else
        krc_token_cache_forget(login->tokens.cache, id);
}

/* ---- Results -------------------------------------------------------------------------------- */

/*
 * Schedules the next renewal.  Without a valid credential, nothing is scheduled: the next attempt
 * is made when a connection needs credentials.
 */
static void plan_renewal(struct krc_login *login)
{
    const struct krc_link *link = &login->cluster->link;
    int64_t earliest_ms = link->now_ms + RENEWALS_APART_MS;
    login->renew_ms = INT64_MAX;
    if (login->credential.id != 0 && login->credential.renew_ms != INT64_MAX)
        login->renew_ms = login->credential.renew_ms - link->utc_offset_ms + ROUNDING_MS;
    if (login->state == RENEWING && login->renew_ms < earliest_ms)
        login->renew_ms = earliest_ms;
}

static void warn_once(struct krc_login *login)
{
    krc_error note;
    (void)krc_fail(&note, KRC_E_IO, "cannot renew the credentials: %s", login->error.message);
    if (!login->has_warned)
        krc_note(&login->cluster->link, KRC_KIND_NOT_RENEWED, "", note.message);
    login->has_warned = true;
}

static bool may_pass(const struct krc_login *login, const struct krc_conn *conn)
{
    if (login->iam != NULL)
        return login->rc == KRC_E_TIMEOUT || login->rc == KRC_E_NOMEM;
    if (login->kerberos != NULL)
        return login->rc != KRC_E_REFUSED;
    return login->rc == KRC_E_NOMEM || krc_token_is_retriable(&login->tokens, login->rc) ||
           (login->tokens.url == NULL && conn->failures < TRIES);
}

static void answer(struct krc_login *login, struct krc_conn *conn)
{
    if (login->rc >= 0)
        krc_conn_token(conn, &login->credential);
    else if (may_pass(login, conn))
        krc_conn_failed(conn, false, "%s", login->error.message);
    else
        krc_conn_auth_failed(conn, login->rc, "%s", login->error.message);
}

void krc_login_end(struct krc_login *login)
{
    struct krc_conn *conn = login->conn;
    login->conn = NULL;
    if (!is_cancelled(login)) {
        plan_renewal(login);
        if (login->rc == KRC_OK)
            login->has_warned = false;
        else if (login->rc == KRC_NOT_RENEWED || login->state == RENEWING)
            warn_once(login);
    }
    if (conn != NULL)
        answer(login, conn);
    krc_token_free(login->credential.token);
    krc_gssapi_free(login->credential.context);
    login->credential = (struct krc_credential){0};
    login->state = IDLE;
}

void krc_login_fail(struct krc_login *login, const krc_error *error)
{
    login->rc = error->code;
    login->error = *error;
    krc_login_end(login);
}
