/*
 * krc_admin_save_groups: replaces the file of each topic, atomically and durably.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/committed.h"
#include "admin/handle.h"
#include "admin/options.h"
#include "admin/restore/saved.h"
#include "base/vec.h"
#include "consumer/private.h"
#include "archive/s3/objects.h"

struct saving {
    krc_admin *admin;
    const char *directory;
    struct krc_storage *s3; /* NULL: the directory is a local one */
    krc *logs;
    krc_committed_list *offsets; /* of all topics */
    int omissions;
    bool may_lack_groups;
    krc_error *error;
};

static int sync_directory(const char *path, krc_error *error)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc = fd < 0 || fsync(fd) != 0 ? krc_fail_errno(error, "cannot flush %s", path) : KRC_OK;
    if (fd >= 0)
        close(fd);
    return rc;
}

static int write_file(const char *path, const struct krc_saved_topic *saved, krc_error *error)
{
    (void)unlink(path); /* what a killed run has left; a link is not followed */
    FILE *out = fopen(path, "wxe");
    if (out == NULL)
        return krc_fail_errno(error, "cannot create %s", path);
    krc_saved_topic_write(saved, out);
    int rc = fflush(out) != 0 || ferror(out) || fsync(fileno(out)) != 0
                 ? krc_fail_errno(error, "cannot write %s", path)
                 : KRC_OK;
    return fclose(out) != 0 && rc >= 0 ? krc_fail_errno(error, "cannot write %s", path) : rc;
}

static int replace_file(const struct saving *s, const char *topic,
                        const struct krc_saved_topic *saved)
{
    char path[PATH_MAX], temporary[PATH_MAX];
    snprintf(path, sizeof path, "%s/" KRC_SAVED_NAME, s->directory, topic);
    snprintf(temporary, sizeof temporary, "%s/" KRC_SAVED_DIRECTORY "/%s.new", s->directory, topic);
    KRC_TRY(write_file(temporary, saved, s->error));
    return rename(temporary, path) == 0 ? KRC_OK
                                        : krc_fail_errno(s->error, "cannot replace %s", path);
}

static int replace_object(const struct saving *s, const char *topic,
                          const struct krc_saved_topic *saved)
{
    char name[KRC_S3_KEY_SIZE], *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);
    if (out == NULL)
        return krc_fail_nomem(s->error, BUFSIZ);
    snprintf(name, sizeof name, KRC_SAVED_NAME, topic);
    krc_saved_topic_write(saved, out);
    bool has_failed = ferror(out);
    int rc = fclose(out) != 0 || has_failed || text == NULL
                 ? krc_fail_nomem(s->error, len)
                 : s->s3->ops->put(s->s3, name, (struct krc_bytes){(uint8_t *)text, len},
                                   KRC_REPLACE, s->error);
    free(text);
    return rc;
}

static int put_saved(const struct saving *s, const char *topic, const struct krc_saved_topic *saved)
{
    return s->s3 != NULL ? replace_object(s, topic, saved) : replace_file(s, topic, saved);
}

struct saved_text {
    char name[KRC_S3_KEY_SIZE];
    struct krc_strbuf text;
};

/* The archive keeps the records of a deleted topic, so it keeps its groups.  A damaged file is only
 * replaced. */
static int keep_deleted(const struct saving *s, const char *topic, const struct krc_uuid *id,
                        struct krc_arena *arena)
{
    char name[KRC_DELETED_NAME_SIZE];
    struct krc_saved_topic old = {0};
    struct saved_text t = {0};
    snprintf(t.name, sizeof t.name, KRC_SAVED_NAME, topic);
    int rc = s->s3 != NULL ? krc_storage_get(s->s3, t.name, &t.text.buffer, s->error)
                           : krc_saved_load(s->directory, t.name, &t.text.buffer, s->error);
    if (rc >= 0 && t.text.buffer.len > 0)
        rc = krc_saved_topic_parse(&old, (struct krc_bytes){t.text.buffer.data, t.text.buffer.len},
                                   arena, s->error);
    krc_name_deleted_topic(&old.id, name);
    if (rc == KRC_E_CORRUPT || rc == KRC_E_INVALID)
        rc = KRC_OK;
    else if (rc >= 0 && krc_uuid_differs(&old.id, id))
        rc = put_saved(s, name, &old);
    krc_saved_topic_free(&old);
    krc_strbuf_free(&t.text);
    return rc;
}

static int describe(struct saving *s, const char *topic, struct krc_saved_topic *saved,
                    struct krc_arena *arena)
{
    const struct krc_committed *row;
    struct krc_partition partition;
    for (; krc_source_find(s->logs, topic, saved->partitions, &partition); saved->partitions++) {
        saved->id = partition.topic_id;
        KRC_TRY(KRC_GROW(saved->epochs, saved->epoch_count, s->error));
        saved->epochs[saved->epoch_count++] = partition.leader_epoch;
        if (saved->partitions == 0 || partition.replica_count < saved->replicas)
            saved->replicas = partition.replica_count; /* a reassignment adds some for a while */
    }
    if (saved->partitions == 0)
        return krc_fail(s->error, KRC_E_NOT_FOUND, "the cluster has no topic \"%s\"", topic);
    if ((saved->offsets = krc_committed_list_new()) == NULL)
        return krc_fail_nomem(s->error, sizeof *saved->offsets);
    for (size_t i = 0; (row = krc_committed_at(s->offsets, i)) != NULL; i++)
        if (strcmp(row->topic, topic) == 0)
            KRC_TRY(krc_committed_add(saved->offsets, row, s->error));
    int rc = krc_topic_read_settings(s->logs->client, topic, arena, &saved->settings, s->error);
    if (rc != KRC_E_REFUSED)
        return rc;
    krc_admin_warn(s->admin, "the settings of topic %s are not saved: %s", topic,
                   s->error->message);
    s->omissions++;
    return KRC_OK;
}

static int save_topic(struct saving *s, const char *topic)
{
    struct krc_saved_topic saved = {.may_lack_groups = s->may_lack_groups};
    struct krc_arena arena = {0};
    int rc = describe(s, topic, &saved, &arena);
    if (rc >= 0)
        rc = keep_deleted(s, topic, &saved.id, &arena);
    if (rc >= 0)
        rc = put_saved(s, topic, &saved);
    krc_saved_topic_free(&saved);
    krc_arena_free(&arena);
    return rc;
}

/* A group that is only unavailable fails the call, so that its saved offsets stay. */
static int fetch_groups(struct saving *s)
{
    krc_group_list *groups;
    const struct krc_group *group;
    int rc = krc_admin_fetch_offsets(s->admin, NULL, NULL, &s->offsets, &groups, s->error);
    for (size_t i = 0; rc >= 0 && (group = krc_group_at(groups, i)) != NULL; i++)
        if (group->error.code == KRC_E_REFUSED) {
            krc_admin_warn(s->admin, "group %s is not saved: %s", group->id, group->error.message);
            s->omissions++;
        } else if (group->error.code != KRC_E_NOT_FOUND) {
            rc = krc_return(group->error.code, &group->error, s->error);
        }
    krc_group_list_free(groups);
    KRC_TRY(rc);
    KRC_TRY(rc = krc_admin_check_hidden_groups(s->admin, s->error));
    s->omissions += rc;
    s->may_lack_groups = s->omissions > 0;
    return KRC_OK;
}

static int save_topics(struct saving *s, const krc_committed_list *selection)
{
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(selection, i)) != NULL; i++)
        if (i == 0 || strcmp(krc_committed_at(selection, i - 1)->topic, row->topic) != 0)
            KRC_TRY(save_topic(s, row->topic));
    return KRC_OK;
}

/* The replay's own lock has ended by now.  A file system without locks is no reason to fail. */
static int lock_and_save(struct saving *s, const char *path, const krc_committed_list *selection)
{
    int rc = KRC_OK, lock = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (lock < 0)
        return krc_fail_errno(s->error, "cannot open %s", path);
    if (flock(lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
        rc = krc_fail(s->error, KRC_E_BUSY, "another process is writing to %s", path);
    else
        rc = save_topics(s, selection);
    close(lock);
    return rc < 0 ? rc : sync_directory(path, s->error);
}

static int save_on_disk(struct saving *s, const krc_committed_list *selection)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/" KRC_SAVED_DIRECTORY, s->directory);
    if (mkdir(path, 0777) != 0 && errno != EEXIST)
        return krc_fail_errno(s->error, "cannot create %s", path);
    KRC_TRY(lock_and_save(s, path, selection));
    return sync_directory(s->directory, s->error);
}

static int save_in_bucket(struct saving *s, const krc_committed_list *selection)
{
    int rc = krc_storage_open(&s->s3, s->directory, s->admin->config, s->error);
    if (rc >= 0)
        rc = save_topics(s, selection);
    krc_storage_close(s->s3);
    s->s3 = NULL;
    return rc;
}

/* An earlier answer could give the id of a deleted topic to the offsets of its successor. */
static int reload_topics(krc *source, const krc_committed_list *needed, krc_error *error)
{
    KRC_TRY(krc_load_topics(source, NULL, 0, error));
    return krc_refresh_named_topics(source, needed, error);
}

static int save(struct saving *s, const krc_committed_list *selection)
{
    if (s->admin->store != NULL || !krc_admin_has_cluster(s->admin))
        return krc_fail(
            s->error, KRC_E_STATE,
            "groups are saved from a cluster: set bootstrap.servers, and no offset.store.file");
    if (s->directory == NULL || s->directory[0] == '\0' || selection == NULL)
        return krc_fail(s->error, KRC_E_INVALID,
                        "cannot save groups: name a directory, and select topics");
    KRC_TRY(fetch_groups(s));
    KRC_TRY(krc_admin_logs(s->admin, s->admin->isolation, reload_topics, selection, &s->logs,
                           s->error));
    KRC_TRY(krc_is_s3_url(s->directory) ? save_in_bucket(s, selection)
                                        : save_on_disk(s, selection));
    return s->omissions;
}

int krc_admin_save_groups(krc_admin *admin, const char *directory, const krc_options *options,
                          krc_error *error)
{
    krc_error why = {0};
    struct saving s = {admin, directory, .error = &why};
    int rc = krc_options_check(options, KRC_USES(SELECTION), __func__, &why);
    if (rc >= 0)
        rc = save(&s, krc_options_selection(options));
    krc_committed_list_free(s.offsets);
    return krc_return(rc, &why, error);
}
