/*
 * Removes the previous run's member from the group.  If that run was killed, the group keeps its
 * member until the session times out, and may assign nothing until then.  So the store has the
 * member's id, and the next run, which has the lock of the output, removes the member first.
 */
#include "replay/group/predecessor.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "kafka/cluster/cluster.h"
#include "replay/partition.h"
#include "store_tables/sinks.h"

/* "classic ID" or "consumer ID", by the group protocol; "": it has left. */
static const char setting[] = "member.id";
static const char classic[] = "classic ", consumer[] = "consumer ";

/* ---- Of the last run ------------------------------------------------------------------------- */

static void remove_member(struct krc_replay_run *run, const char *value)
{
    krc_error why;
    char text[480];
    bool is_classic = strncmp(value, classic, strlen(classic)) == 0;
    const char *id = value + strlen(is_classic ? classic : consumer);
    int rc = krc_client_expel(run->client, id, is_classic, &why);
    if (rc >= 0 || rc == KRC_E_INTERRUPTED)
        return;
    snprintf(
        text, sizeof text,
        "the member of the last run is still in group %.100s, which may wait until its session "
        "times out (session.timeout.ms): %.200s",
        run->config->group_id, why.message);
    krc_run_note_kind(run, KRC_KIND_REMARK, "", text);
}

int krc_predecessor_remove(struct krc_replay_run *run, krc_error *error)
{
    const char *value;
    int rc = krc_store_get_setting(run->output.db, setting, &value, error);
    if (rc <= 0 || value[0] == '\0')
        return rc < 0 ? rc : KRC_OK;
    char *copy = strdup(value);
    if (copy == NULL)
        return krc_fail_nomem(error, strlen(value));
    remove_member(run, copy);
    free(copy);
    return KRC_OK;
}

/* ---- Of this run ----------------------------------------------------------------------------- */

/* A static member is not removed: the next run takes its place (group.instance.id). */
int krc_predecessor_store(struct krc_replay_run *run, krc_error *error)
{
    const struct krc_membership *member = run->client->cluster.member;
    const char *id = member->member_id;
    if (id == NULL || (run->member_id != NULL && strcmp(run->member_id, id) == 0) ||
        member->settings.instance_id[0] != '\0')
        return KRC_OK;
    char *copy = strdup(id), *value = NULL;
    if (asprintf(&value, "%s%s", member->settings.is_classic ? classic : consumer, id) < 0)
        value = NULL;
    int rc = copy == NULL || value == NULL ? krc_fail_nomem(error, strlen(id))
                                           : krc_run_store_setting(run, setting, value, error);
    free(value);
    free(run->member_id);
    run->member_id = copy;
    return rc;
}

void krc_predecessor_forget(struct krc_replay_run *run)
{
    krc_error error; /* the next run then removes a member that is gone */
    if (run->member_id != NULL)
        (void)!krc_run_store_setting(run, setting, "", &error);
}
