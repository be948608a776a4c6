/*
 * Opens and closes a krc_admin and the consumers inside, and keeps its notes.
 */
#include "admin/handle.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/printable.h"
#include "base/random.h"
#include "base/vec.h"
#include "consumer/private.h"

/* ---- Notes ----------------------------------------------------------------------------------- */

enum { NOTES_MAX = 1024 };

/* Copies the topic's name, because a consumer may be closed before the note is read. */
static void keep_note(void *arg, const struct krc_event *event)
{
    krc_admin *admin = arg;
    const char *topic = NULL;
    if (admin->note_count < NOTES_MAX && KRC_GROW(admin->notes, admin->note_count, NULL) == KRC_OK)
        topic = krc_arena_text(&admin->note_topics, krc_bytes_of(event->topic));
    if (topic == NULL) {
        admin->notes_dropped++;
        return;
    }
    admin->notes[admin->note_count] = *event;
    admin->notes[admin->note_count++].topic = topic;
}

int krc_admin_event_next(krc_admin *admin, struct krc_event *event)
{
    if (admin->notes_read < admin->note_count) {
        *event = admin->notes[admin->notes_read++];
        return 1;
    }
    admin->notes_read = admin->note_count = 0;
    if (admin->notes_dropped == 0)
        return 0;
    *event = krc_note_event(KRC_KIND_EVENTS_DROPPED, "", "");
    snprintf(event->message, sizeof event->message,
             "%zu notes were dropped because the application did not read them",
             admin->notes_dropped);
    admin->notes_dropped = 0;
    return 1;
}

void krc_admin_note(const krc_config *config, enum krc_kind kind, const char *format, ...)
{
    struct krc_event event = krc_note_event(kind, "", "");
    va_list args;
    va_start(args, format);
    vsnprintf(event.message, sizeof event.message, format, args);
    va_end(args);
    krc_event_make_printable(&event);
    config->note(config->note_arg, &event);
}

KRC_PRINTF(4, 0)
static void report_with(const krc_config *config, enum krc_found kind, struct krc_spot spot,
                        const char *format, va_list args)
{
    char text[1024];
    vsnprintf(text, sizeof text, format, args);
    krc_tell(config->findings, kind, spot, "%s", text);
    struct krc_event note = krc_note_event(KRC_KIND_FINDING, "", text);
    krc_event_make_printable(&note);
    if (config->note != NULL)
        config->note(config->note_arg, &note);
}

void krc_admin_report(const krc_config *config, enum krc_found kind, struct krc_spot spot,
                      const char *format, ...)
{
    va_list args;
    va_start(args, format);
    report_with(config, kind, spot, format, args);
    va_end(args);
}

void krc_admin_warn(const krc_admin *admin, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    report_with(admin->config, KRC_FOUND_WARNING, KRC_NOWHERE, format, args);
    va_end(args);
}

/* ---- Logs ------------------------------------------------------------------------------------ */

bool krc_admin_has_cluster(const krc_admin *admin)
{
    return admin->config->bootstrap_servers[0] != '\0';
}

bool krc_admin_has_logs(const krc_admin *admin)
{
    return krc_admin_has_cluster(admin) || admin->config->log_dir_count > 0;
}

krc *krc_admin_source(const krc_admin *admin)
{
    return admin->logs[admin->isolation];
}

int krc_admin_need_logs(const krc_admin *admin, const char *job, krc_error *error)
{
    if (krc_admin_has_logs(admin))
        return KRC_OK;
    return krc_fail(error, KRC_E_STATE, "%s needs the logs: set bootstrap.servers or log.dirs",
                    job);
}

void krc_admin_meet_cluster(krc_admin *admin, const krc *logs)
{
    if (logs == NULL || logs->client == NULL || admin->cluster_id[0] != '\0')
        return;
    KRC_HOLD(logs);
    memcpy(admin->cluster_id, logs->client->cluster.metadata.ids.first, sizeof admin->cluster_id);
}

static int confine_logs(krc *logs, const char *cluster_id, krc_error *error)
{
    if (logs == NULL || logs->client == NULL)
        return KRC_OK;
    KRC_HOLD(logs);
    struct krc_cluster *cluster = &logs->client->cluster;
    struct krc_cluster_ids *ids = &cluster->metadata.ids;
    logs->config->confinement.cluster_id = cluster_id;
    krc_cluster_ids_confine(ids, &cluster->link, cluster_id);
    return krc_cluster_ids_have_failed(ids) ? krc_cluster_ids_explain(ids, &cluster->link, error)
                                            : KRC_OK;
}

int krc_admin_stay(krc_admin *admin, krc_error *error)
{
    const char **only = &admin->config->confinement.cluster_id;
    if (*only == NULL || **only == '\0')
        *only = admin->cluster_id;
    for (int i = 0; i < KRC_ISOLATIONS; i++)
        krc_admin_meet_cluster(admin, admin->logs[i]);
    for (int i = 0; i < KRC_ISOLATIONS; i++)
        KRC_TRY(confine_logs(admin->logs[i], *only, error));
    return KRC_OK;
}

int krc_admin_need_writable(krc_admin *admin, krc_error *error)
{
    if (admin->store != NULL || krc_admin_has_cluster(admin))
        return krc_admin_stay(admin, error);
    return krc_fail(error, KRC_E_STATE,
                    "cannot change offsets in a log directory: krc only reads it; set "
                    "bootstrap.servers or offset.store.file");
}

/* Replaces the consumer, if there is one. */
static int open_logs(krc_admin *admin, enum krc_isolation isolation, krc_error *error)
{
    static const char *const names[] = {"read_committed", "read_uncommitted"};
    krc *logs;
    KRC_TRY(krc_config_set(admin->config, "isolation.level", names[isolation], error));
    KRC_TRY(krc_open_for_tool(&logs, admin->config, error));
    krc_close(admin->logs[isolation]);
    admin->logs[isolation] = logs;
    return KRC_OK;
}

int krc_admin_logs(krc_admin *admin, enum krc_isolation isolation, krc_refresh_fn *refresh,
                   const krc_committed_list *needed, krc **logs, krc_error *error)
{
    *logs = NULL;
    if (!krc_admin_has_logs(admin))
        return KRC_OK;
    if (admin->logs[isolation] == NULL)
        KRC_TRY(open_logs(admin, isolation, error));
    krc_admin_meet_cluster(admin, krc_admin_source(admin));
    KRC_TRY(refresh(admin->logs[isolation], needed, error));
    krc_admin_meet_cluster(admin, admin->logs[isolation]);
    if (krc_source_is_outdated(admin->logs[isolation])) {
        KRC_TRY(open_logs(admin, isolation, error));
        KRC_TRY(refresh(admin->logs[isolation], needed, error));
    }
    *logs = admin->logs[isolation];
    return KRC_OK;
}

/* ---- Open and close -------------------------------------------------------------------------- */

static int configure(krc_admin *admin, const krc_config *config, krc_error *error)
{
    bool has_store = config->store_file[0] != '\0';
    admin->config = krc_config_copy(config);
    admin->store = has_store ? strdup(config->store_file) : NULL;
    admin->isolation = config->read_uncommitted ? KRC_READ_UNCOMMITTED : KRC_READ_COMMITTED;
    if (admin->config == NULL || (has_store && admin->store == NULL))
        return krc_fail_nomem(error, sizeof *config);
    admin->config->times_each_response = true;
    KRC_TRY(krc_random_seed(&admin->id, error));
    if (config->note == NULL)
        krc_config_set_note(admin->config, keep_note, admin);
    /* a consumer would create the store, or upgrade it */
    KRC_TRY(krc_config_set(admin->config, "offset.store.file", "", error));
    if (krc_admin_has_logs(admin))
        return open_logs(admin, admin->isolation, error);
    return has_store ? KRC_OK
                     : krc_fail(error, KRC_E_INVALID,
                                "no groups to work on: set bootstrap.servers, log.dirs or "
                                "offset.store.file");
}

int krc_admin_open(krc_admin **admin, const krc_config *config, krc_error *error)
{
    krc_use_archives();
    *admin = calloc(1, sizeof **admin);
    int rc =
        *admin == NULL ? krc_fail_nomem(error, sizeof **admin) : configure(*admin, config, error);
    if (rc < 0) {
        krc_admin_close(*admin);
        *admin = NULL;
    }
    return rc;
}

void krc_admin_close(krc_admin *admin)
{
    if (admin == NULL)
        return;
    for (int i = 0; i < KRC_ISOLATIONS; i++)
        krc_close(admin->logs[i]);
    if (admin->tails != NULL)
        admin->free_tails(admin->tails);
    krc_transaction_list_free(admin->listed);
    krc_config_free(admin->config);
    krc_arena_free(&admin->note_topics);
    free(admin->notes);
    free(admin->store);
    free(admin);
}
