/*
 * Moves a consumer group to a cluster that has copies of its topics.  Stop its consumers first.
 *
 *     move_group GROUP SOURCE:9092 TARGET:9092
 */
#include <krc-admin.h>
#include <stdio.h>

static int open_cluster(krc_admin **admin, const char *servers, krc_error *error)
{
    krc_config *config = krc_config_new();
    int rc = config ? krc_config_set(config, "bootstrap.servers", servers, error) : KRC_E_NOMEM;
    if (rc == KRC_OK)
        rc = krc_admin_open(admin, config, error);
    krc_config_free(config);
    return rc;
}

int main(int argc, char **argv)
{
    krc_admin *source = NULL, *target = NULL;
    krc_committed_list *offsets = NULL;
    krc_plan *plan = NULL;
    const struct krc_change *c;
    struct krc_event note;
    krc_error error = {.message = "out of memory"};
    if (argc != 4) {
        fputs("usage: move_group GROUP SOURCE:9092 TARGET:9092\n", stderr);
        return 2;
    }
    int rc = open_cluster(&source, argv[2], &error);
    if (rc == KRC_OK)
        rc = open_cluster(&target, argv[3], &error);
    if (rc == KRC_OK)
        rc = krc_admin_fetch_offsets(source, argv[1], NULL, &offsets, NULL, &error);
    if (rc == KRC_OK) /* finds each next record in the copy, and changes nothing */
        rc = krc_admin_plan_migration(source, target, offsets, NULL, &plan, &error);
    while (rc == KRC_OK && krc_admin_event_next(source, &note) == 1) /* such as: it has members */
        fprintf(stderr, "%s\n", note.message);
    if (rc == KRC_OK)
        rc = krc_admin_apply(target, plan, NULL, &error);
    for (size_t i = 0; rc == KRC_OK && (c = krc_plan_at(plan, i)) != NULL; i++)
        printf("%s-%d: %lld -> %lld, %s: %s\n", c->topic, (int)c->partition,
               (long long)c->migration->committed, (long long)c->new_offset,
               c->status == KRC_CHANGE_APPLIED ? "moved" : "not moved",
               c->status == KRC_CHANGE_AHEAD ? "it is further on there" : c->migration->evidence);
    int status = 1;
    if (rc < 0)
        fprintf(stderr, "%s\n", error.message);
    else if (fflush(stdout) != 0 || ferror(stdout))
        perror("cannot write");
    else if ((status = krc_plan_is_complete(plan) ? 0 : 3) != 0)
        fputs("some partitions were not moved, or their copies lack unread records\n", stderr);
    krc_plan_free(plan);
    krc_committed_list_free(offsets);
    krc_admin_close(source);
    krc_admin_close(target);
    return status;
}
