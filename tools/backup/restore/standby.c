/*
 * Keeps a standby's rows in the store.  KEY is "TOPIC-PARTITION TOPIC-ID" in the target.
 *
 *     KEY completed    the id of the last point whose restore was completed
 *     KEY group HASH   two offsets, each plus 1, that a restore may have committed last for the group
 *     TOPIC follows    "TOPIC-ID ORIGINAL-ID MAY-HAVE-HOLDS", and a line "NAME=VALUE" for each wanted
 *                      setting; TOPIC-ID is zero until the topic is created
 *
 * If a store lacks the last two rows, as those of 0.5.0 do, the completed point has the same facts.
 */
#include "backup/restore/standby.h"

#include "backup/restore/own_point.h"
#include "backup/restore/settings.h"
#include "util/cleanup.h"
#include "util/crc64.h"
#include "base/strbuf.h"
#include "store/store.h"
#include "store_tables/sinks.h"

struct standby_key {
    char text[336];
};

static struct standby_key partition_key(const struct krc_restore_topic *t, int32_t partition,
                                        const char *kind)
{
    struct standby_key key;
    snprintf(key.text, sizeof key.text, "%s-%d %s %s", t->to_name, (int)partition,
             krc_letters_of(&t->facts.id).text, kind);
    return key;
}

/* ---- Completed points ------------------------------------------------------------------------ */

static struct standby_key completion_key(const struct krc_restore_topic *t, size_t i)
{
    return partition_key(t, t->partitions[i].row.partition, "completed");
}

int krc_restore_record_completion(krc_restore *r)
{
    int rc = KRC_OK;
    if (r->store == NULL || !r->backup.keeps_to_point)
        return KRC_OK;
    KRC_TRY(krc_restore_begin_storing(r));
    for (const struct krc_restore_topic *t = r->topics; t < r->topics + r->topic_count; t++)
        for (size_t i = 0; rc >= 0 && i < t->count; i++)
            rc = krc_restore_put_numbers(r, completion_key(t, i).text, &r->backup.point.id, 1);
    return krc_store_end(r->store, rc, r->error);
}

int krc_restore_was_completed(krc_restore *r, const struct krc_restore_topic *t)
{
    int64_t point;
    return r->store != NULL ? krc_restore_load_numbers(r, completion_key(t, 0).text, &point, 1) : 0;
}

/* Earlier releases record no completion.  It shows only in a checkpoint that has fewer records than
 * the point, or that was begun before the point existed. */
static bool has_earlier_checkpoint(const krc_restore *r, const struct krc_input_part *p)
{
    return krc_has_checkpoint(p) &&
           (p->checkpoint.records < p->records || p->checkpoint.begun_ms < r->backup.point.time_ms);
}

/* Returns 1 if each partition was completed, or is newer than the point `earlier`.  Raises `newest`
 * to the last completed point. */
static int are_all_completed(krc_restore *r, const struct krc_saved_point *earlier, int64_t *newest)
{
    bool has_any = false, has_all = true;
    for (const struct krc_restore_topic *t = r->topics; t < r->topics + r->topic_count; t++)
        for (size_t i = 0; i < t->count; i++) {
            const struct krc_input_part *p = t->partitions[i].part;
            int64_t point = 0;
            KRC_TRY(krc_restore_load_numbers(r, completion_key(t, i).text, &point, 1));
            *newest = krc_greatest(*newest, point);
            has_any |= point > 0 || has_earlier_checkpoint(r, p);
            has_all &= point > 0 || krc_point_find_log(earlier, p->topic, p->partition) == NULL;
        }
    return has_any && has_all;
}

int krc_restore_recognise_standby(krc_restore *r)
{
    struct krc_saved_point earlier = {0};
    int64_t id = 0;
    r->is_standby = r->follows && !r->has_chosen_point;
    if (r->follows || r->store == NULL || r->has_chosen_point)
        return KRC_OK;
    int rc = are_all_completed(r, &earlier, &id);
    if (rc == 1 && id > 0 &&
        (rc = krc_point_try_logs(&earlier, r->backup.archives->manifests[0]->storage, id,
                                 r->error)) >= 0)
        rc = are_all_completed(r, &earlier, &id);
    krc_saved_point_free(&earlier);
    r->is_standby = rc == 1;
    return rc;
}

/* Loads the topic's last completed point into `r->completed`, which stays empty if the point is gone. */
static int load_completed_point(krc_restore *r, const struct krc_restore_topic *t)
{
    int64_t id = 0;
    KRC_TRY(krc_restore_load_numbers(r, completion_key(t, 0).text, &id, 1));
    if (id == r->completed.id)
        return KRC_OK;
    krc_saved_point_free(&r->completed);
    int rc =
        id > 0 && id <= KRC_LAST_POINT && r->backup.archives->count > 0
            ? krc_point_load(&r->completed, r->backup.archives->manifests[0]->storage, id, r->error)
            : 0;
    if (rc <= 0)
        krc_saved_point_free(&r->completed);
    r->completed.id = id;
    return rc == KRC_E_CORRUPT || rc == KRC_E_UNSUPPORTED ? KRC_OK : rc;
}

/* ---- Topics ---------------------------------------------------------------------------------- */

static struct standby_key topic_key(const struct krc_restore_topic *t)
{
    struct standby_key key;
    snprintf(key.text, sizeof key.text, "%s follows", t->to_name);
    return key;
}

/* Returns 0 if the row is missing, or belongs to another topic of that name. */
static int load_topic_row(krc_restore *r, struct krc_restore_topic *t)
{
    enum { ORIGINAL_AT = KRC_UUID_LETTERS + 1, HOLDS_AT = 2 * ORIGINAL_AT };
    const char *text = "";
    struct krc_uuid id;
    KRC_TRY(krc_store_get_setting(r->store, topic_key(t).text, &text, r->error));
    if (strlen(text) <= HOLDS_AT || !krc_uuid_parse(text, &id) ||
        krc_is_other_topic(&id, &t->facts.id) ||
        !krc_uuid_parse(text + ORIGINAL_AT, &t->earlier.original_id))
        return 0;
    t->earlier.may_have_holds = text[HOLDS_AT] == '1';
    for (const char *sign;
         (text = strchr(text, '\n')) != NULL && (sign = strchr(++text, '=')) != NULL;) {
        const struct krc_bytes name = {(const uint8_t *)text, (size_t)(sign - text)},
                               value = {(const uint8_t *)sign + 1, strcspn(sign + 1, "\n")};
        KRC_TRY(krc_settings_add_copy(&t->earlier.wanted, name, value, true, &r->arena, r->error));
    }
    return 1;
}

static int recall_topic_by_point(krc_restore *r, struct krc_restore_topic *t)
{
    struct krc_topic_settings *wanted = &t->earlier.wanted;
    KRC_TRY(load_completed_point(r, t));
    const struct krc_point_log *log =
        krc_point_find_log(&r->completed, t->name, t->partitions->row.partition);
    const struct krc_topic_settings *saved = krc_point_settings(&r->completed, log);
    if (log != NULL)
        t->earlier.original_id = log->topic_id;
    for (size_t i = 0; saved != NULL && i < saved->count; i++) {
        const struct krc_topic_setting *s = &saved->list[i];
        if (krc_setting_is_restored(saved, s))
            KRC_TRY(krc_settings_add_copy(wanted, krc_bytes_of(s->name), krc_bytes_of(s->value),
                                          true, &r->arena, r->error));
    }
    t->earlier.may_have_holds = krc_restore_is_marked(r, t) ||
                                krc_retention_would_delete(t, wanted, "retention.ms") ||
                                krc_retention_would_delete(t, wanted, "retention.bytes");
    return KRC_OK;
}

int krc_restore_recall_topic(krc_restore *r, struct krc_restore_topic *t)
{
    if (r->store == NULL || krc_restore_creates(t))
        return KRC_OK;
    int has_row = load_topic_row(r, t);
    int rc = has_row != 0 ? has_row : krc_restore_was_completed(r, t);
    KRC_TRY(rc);
    t->earlier.was_restored = rc == 1;
    for (size_t i = 0; !r->backup.keeps_to_point && i < t->count; i++)
        t->earlier.was_restored |= krc_has_checkpoint(t->partitions[i].part);
    return has_row ? KRC_OK : recall_topic_by_point(r, t);
}

static void build_setting_lines(struct krc_strbuf *text, const struct krc_topic_settings *settings)
{
    for (size_t i = 0; i < settings->count; i++)
        krc_build(text, "\n%s=%s", settings->list[i].name, settings->list[i].value);
}

/* A run that does not configure the topic passes on what the earlier runs have stored. */
static int put_topic_row(krc_restore *r, const struct krc_restore_topic *t)
{
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf text = {0};
    bool configures = t->converges || krc_restore_creates(t);
    krc_build(&text, "%s %s %d", krc_letters_of(&t->facts.id).text,
              krc_letters_of(&t->partitions->part->topic_id).text,
              configures ? !t->is_configured : t->earlier.may_have_holds);
    build_setting_lines(&text, configures ? &t->wanted : &t->earlier.wanted);
    if (!t->is_configured)
        build_setting_lines(&text, &t->dropped);
    KRC_TRY(krc_strbuf_check(&text, r->error));
    return krc_store_set_setting(r->store, topic_key(t).text, krc_built(&text), r->error);
}

int krc_restore_record_topics(krc_restore *r)
{
    int rc = KRC_OK;
    if (r->store == NULL)
        return KRC_OK;
    KRC_TRY(krc_restore_begin_storing(r));
    for (size_t i = 0; rc >= 0 && i < r->topic_count; i++)
        rc = put_topic_row(r, &r->topics[i]);
    return krc_store_end(r->store, rc, r->error);
}

/* ---- Groups ---------------------------------------------------------------------------------- */

static struct standby_key group_key(const struct krc_restore_group *g)
{
    char kind[24];
    snprintf(kind, sizeof kind, "group %016llx",
             (unsigned long long)krc_crc64(0, g->change.group, strlen(g->change.group)));
    return partition_key(g->topic, g->change.partition, kind);
}

static int recall_group_by_point(krc_restore *r, struct krc_restore_group *g)
{
    KRC_TRY(load_completed_point(r, g->topic));
    const struct krc_committed *row = krc_committed_find(r->completed.offsets, g->change.group,
                                                         g->topic->name, g->change.partition);
    if (row == NULL || !krc_has_checkpoint(g->partition->part))
        return KRC_OK;
    struct krc_group_stop stop = {.source = row->offset};
    KRC_TRY(krc_restore_translate_in_checkpoint(r, g->partition, &stop));
    g->own_offset = stop.target;
    return KRC_OK;
}

int krc_restore_recall_group(krc_restore *r, struct krc_restore_group *g)
{
    int64_t n[2];
    g->own_offset = g->next_offset = -1;
    if (r->store == NULL || krc_restore_creates(g->topic))
        return KRC_OK;
    int rc = krc_restore_load_numbers(r, group_key(g).text, n, 2);
    if (rc == 1)
        g->own_offset = n[1] - 1 == g->change.old_offset ? n[1] - 1 : n[0] - 1;
    return rc == 0 && g->change.old_offset >= 0 ? recall_group_by_point(r, g) : rc;
}

int krc_restore_record_groups(krc_restore *r)
{
    int rc = KRC_OK;
    if (r->store == NULL || r->group_count == 0)
        return KRC_OK;
    KRC_TRY(krc_restore_begin_storing(r));
    for (size_t i = 0; rc >= 0 && i < r->group_count; i++) {
        const struct krc_restore_group *g = &r->groups[i];
        rc = krc_restore_put_numbers(r, group_key(g).text,
                                     (const int64_t[]){g->own_offset + 1, g->next_offset + 1}, 2);
    }
    return krc_store_end(r->store, rc, r->error);
}
