/*
 * Sets up the client of a cluster with its event loop, and runs that loop while a call waits.
 */
#include "consumer/driver/client.h"
#include "base/random.h"
#include "consumer/driver/login.h"
#include "kafka/cluster/cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct krc_cluster_settings settings_of(const krc_config *c)
{
    return (struct krc_cluster_settings){
        .client_id = c->client_id,
        .rack = c->client_rack,
        .group = c->group_id,
        .only_cluster = c->confinement.cluster_id,
        .only_cluster_advice = c->confinement.advice,
        .read_committed = !c->read_uncommitted,
        .auto_create_topics = c->auto_create_topics,
        .rebootstrap = c->rebootstrap,
        .fetch_max_wait_ms = (int32_t)c->fetch_max_wait_ms,
        .fetch_min_bytes = (int32_t)c->fetch_min_bytes,
        .fetch_max_bytes = (int32_t)c->fetch_max_bytes,
        .partition_max_bytes = (int32_t)c->partition_max_bytes,
        .buffered_max_bytes = c->buffered_max_bytes,
        .receive_max_bytes = c->max_message_bytes,
        .address_family = (enum krc_address_family)c->address_family,
        .request_timeout_ms = c->request_timeout_ms,
        .transaction_stuck_ms = c->transaction_stuck_ms,
        .connect_timeout_ms = c->connect_timeout_ms,
        .connect_timeout_max_ms = c->connect_timeout_max_ms,
        .reconnect_backoff_ms = c->reconnect_backoff_ms,
        .reconnect_backoff_max_ms = c->reconnect_backoff_max_ms,
        .retry_backoff_ms = krc_config_backoff_ms(c),
        .retry_backoff_max_ms = krc_config_backoff_max_ms(c),
        .metadata_max_age_ms = c->metadata_max_age_ms,
        .rebootstrap_trigger_ms = c->rebootstrap_trigger_ms,
        .idle_close_ms = c->idle_close_ms < 0      ? KRC_LONGEST_MS
                         : c->idle_close_ms < 1000 ? 1000
                                                   : c->idle_close_ms,
        .fetch_connections_max = (int)c->fetch_connections_max,
        .many_partitions = 250,
        .fetch_grown_bytes = krc_config_given(c, "fetch.max.bytes") != NULL ? 0 : 6 << 20,
        .partition_grows = krc_config_given(c, "max.partition.fetch.bytes") == NULL,
        .spare_partitions = 8,
    };
}

static int add_server(void *arg, const char *host, uint16_t port)
{
    return krc_cluster_add_server(arg, host, port, NULL);
}

static void free_client(void *arg)
{
    struct krc_client *client = arg;
    krc_login_free(client->login);
    krc_arena_free(&client->copies);
    krc_client_identity_free(client->identity);
    krc_config_free(client->sasl_config);
    free(client);
}

static void use_identity(struct krc_client *client)
{
    const struct krc_security *s = &client->identity->security;
    client->cluster.link.settings.sasl = s->sasl ? &s->sasl_settings : NULL;
    krc_loop_configure(client->loop, client->identity->tls, client->login,
                       client->config->send_buffer_bytes, client->config->receive_buffer_bytes);
}

/*
 * Reloads changed credentials, and then resolves the host name.  If the files are only partly
 * replaced, the client keeps its old credentials.
 */
static void begin_connection(void *loop, struct krc_conn *conn)
{
    struct krc_client *client =
        (void *)((char *)conn->link - offsetof(struct krc_client, cluster.link));
    krc_error why;
    int rc = krc_client_identity_read(
        &client->identity, client->sasl_config != NULL ? client->sasl_config : client->config,
        &why);
    if (rc < 0 && !client->is_identity_stale) {
        krc_error_in(&why, "cannot renew the credentials");
        krc_note(conn->link, KRC_KIND_NOT_RENEWED, "", why.message);
    }
    client->is_identity_stale = rc < 0;
    if (rc > 0)
        use_identity(client);
    krc_loop_io.resolve(loop, conn);
}

static int configure(struct krc_client *client, krc_error *error)
{
    const struct krc_security *s = &client->identity->security;
    if (s->sasl && krc_sasl_credential(s->sasl_settings.mechanism) != NULL)
        KRC_TRY(krc_login_new(&client->login, &client->identity, &client->cluster, error));
    use_identity(client);
    return KRC_OK;
}

static int open_cluster(struct krc_client *client, krc_error *error)
{
    struct krc_cluster_settings settings = settings_of(client->config);
    const krc_config *config = client->config;
    if (config->security_protocol == KRC_SASL_PLAINTEXT ||
        config->security_protocol == KRC_SASL_SSL) {
        config = client->sasl_config = krc_config_copy(config);
        if (config == NULL)
            return krc_fail_nomem(error, sizeof *config);
    }
    KRC_TRY(krc_client_identity_read(&client->identity, config, error));
    client->io = krc_loop_io;
    client->io.resolve = begin_connection;
    uint64_t seed; /* also used for member ids, which must be unique */
    KRC_TRY(krc_random_seed(&seed, error));
    return krc_cluster_open(&client->cluster, &settings, &client->io, NULL, seed, error);
}

static void begin_trace(struct krc_client *client)
{
    const krc_config *config = client->config;
    if (krc_traces(&config->tracer, KRC_TRACE_ALL))
        config->trace_client(client);
    else if (config->tracer.categories != 0)
        krc_note(&client->cluster.link, KRC_KIND_PROPERTY_IGNORED, "",
                 "trace is ignored: the program does not call krc_config_set_trace");
}

int krc_client_open(struct krc_client **out, const krc_config *config, struct uv_loop_s *uv,
                    bool (*iterate)(void *arg), krc_noted_fn *note, void *arg, krc_error *error)
{
    struct krc_client *client = calloc(1, sizeof *client);
    if (client == NULL)
        return krc_fail_nomem(error, sizeof *client);
    client->config = config;
    client->last_ms = client->call_ends_ms = INT64_MAX;
    int rc = open_cluster(client, error);
    if (rc < 0) {
        free_client(client);
        return rc;
    }
    krc_cluster_set_stats(&client->cluster, config->stats);
    client->cluster.link.note = note;
    client->cluster.link.note_arg = arg;
    client->cluster.link.now_ms = krc_loop_now_ms();
    rc = krc_parse_servers(config->bootstrap_servers, add_server, &client->cluster, error);
    if (rc == KRC_E_NOMEM) /* add_server cannot set the error */
        rc = krc_fail(error, rc, "out of memory for bootstrap.servers");
    if (rc >= 0)
        rc = krc_loop_open(&client->loop, uv, &client->cluster, iterate, arg, error);
    if (rc >= 0)
        rc = configure(client, error);
    if (rc < 0) {
        krc_client_close(client);
        return rc;
    }
    client->cluster.link.io_arg = client->loop;
    begin_trace(client);
    if (config->dns_lookup == KRC_CANONICAL_NAMES)
        krc_note(&client->cluster.link, KRC_KIND_PROPERTY_IGNORED, "",
                 "client.dns.lookup is ignored: krc uses bootstrap.servers as written; for TLS "
                 "and Kerberos, list the brokers' own names there");
    *out = client;
    return KRC_OK;
}

void krc_client_close(struct krc_client *client)
{
    if (client == NULL)
        return;
    krc_cluster_close(&client->cluster);
    if (client->loop == NULL)
        free_client(client);
    else
        krc_loop_close(client->loop, free_client, client);
}

void krc_client_stop_keeper(struct krc_client *client)
{
    if (client == NULL || client->keeper == NULL)
        return;
    client->keeper->stop(client->keeper);
    client->keeper = NULL;
    if (client->trace.flush != NULL)
        client->trace.flush(client);
}

/* ---- Waiting -------------------------------------------------------------------------------- */

/* Returns NULL if this call sets no limit, for example because it is part of another call. */
struct krc_client *krc_client_begin_call(struct krc_client *client)
{
    if (client == NULL || client->call_ends_ms != INT64_MAX || client->config->times_each_response)
        return NULL;
    client->call_ends_ms = krc_loop_now_ms() + client->config->api_timeout_ms;
    return client;
}

void krc_client_end_call(struct krc_client *const *client)
{
    if (*client != NULL)
        (*client)->call_ends_ms = INT64_MAX;
}

int krc_client_explain(struct krc_client *client, krc_error *error)
{
    struct krc_cluster *cluster = &client->cluster;
    if (krc_cluster_ids_have_failed(&cluster->metadata.ids))
        return krc_cluster_ids_explain(&cluster->metadata.ids, &cluster->link, error);
    const struct krc_conn *conn = krc_cluster_auth_failed(cluster);
    if (conn == NULL)
        return KRC_OK;
    int rc = krc_fail(error, KRC_E_REFUSED, "broker %s:%d: %s", conn->host, (int)conn->port,
                      conn->error);
    return krc_error_set_kind(KRC_KIND_AUTHENTICATION, rc, error);
}

/* Reports that no broker can be reached, or that no broker has responded in time. */
static int give_up(struct krc_client *client, const char *what, krc_error *error)
{
    char who[700];
    bool never_reached = krc_cluster_never_reached(&client->cluster);
    krc_cluster_describe(&client->cluster, who, sizeof who);
    if (never_reached)
        return krc_error_set_kind(KRC_KIND_UNREACHABLE,
                                  krc_fail(error, KRC_E_IO, "cannot reach the cluster: %s", who),
                                  error);
    const char *cause = krc_coordinators_trouble(&client->cluster.coordinators);
    return krc_fail(error, KRC_E_TIMEOUT, "%s within %lld ms (default.api.timeout.ms): %s%s%s",
                    what, (long long)client->config->api_timeout_ms, who,
                    cause != NULL && who[0] != '\0' ? "; " : "", cause != NULL ? cause : "");
}

enum { LOOK_MS = 50, FINISH_MS = 3000 };

int64_t krc_client_look_ms(const struct krc_client *client, int64_t deadline_ms)
{
    int64_t poll_ms = (client->config->max_poll_interval_ms + 1) / 2;
    if (client->cluster.member != NULL) /* the caller must record the member's next poll in time */
        deadline_ms = krc_sooner(deadline_ms, krc_loop_now_ms() + poll_ms);
    return client->config->interrupt.is_asked == NULL
               ? deadline_ms
               : krc_sooner(deadline_ms, krc_loop_now_ms() + LOOK_MS);
}

/* Builds the error for an interrupt.  It visits all partitions, so call it only when failing. */
static int explain_interrupt(struct krc_client *client, const char *what, krc_error *error)
{
    char who[700];
    krc_cluster_describe(&client->cluster, who, sizeof who);
    return krc_fail(error, KRC_E_INTERRUPTED, "interrupted: %s%s%s", what,
                    who[0] == '\0' ? "" : ": ", who);
}

int krc_client_check_interrupt(struct krc_client *client, const char *what, krc_error *error)
{
    bool is_interrupted = krc_is_interrupted(&client->config->interrupt);
    return is_interrupted ? explain_interrupt(client, what, error) : KRC_OK;
}

/* Runs the loop once.  It does so even after an interrupt, to send what is ready. */
static int run_once(struct krc_client *client, int64_t deadline_ms, const char *what,
                    int interrupted, krc_error *error)
{
    KRC_TRY(krc_client_check(client, error));
    deadline_ms = krc_sooner(deadline_ms, client->call_ends_ms);
    if (krc_loop_now_ms() >= deadline_ms || krc_cluster_never_reached(&client->cluster))
        return give_up(client, what, error);
    krc_loop_wait(client->loop, interrupted < 0 ? 0 : krc_client_look_ms(client, deadline_ms));
    return interrupted;
}

int krc_client_wait(struct krc_client *client, int64_t deadline_ms, const char *what,
                    krc_error *error)
{
    return run_once(client, deadline_ms, what, krc_client_check_interrupt(client, what, error),
                    error);
}

int krc_client_finish(struct krc_client *client, int64_t deadline_ms, const char *what,
                      krc_error *error)
{
    int64_t now_ms = krc_loop_now_ms();
    if (!krc_is_interrupted(&client->config->interrupt))
        client->last_ms = INT64_MAX;
    else if (client->last_ms == INT64_MAX)
        client->last_ms = now_ms + FINISH_MS;
    int interrupted = now_ms < client->last_ms ? KRC_OK : explain_interrupt(client, what, error);
    return run_once(client, deadline_ms, what, interrupted, error);
}

void krc_client_finished(struct krc_client *client)
{
    client->last_ms = INT64_MAX;
}
