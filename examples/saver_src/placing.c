/*
 * Decides where a partition continues: docs/reference/services.md, without takeovers.
 */
#include "private.h"

struct topic {
    const char *name;
    struct krc_checkpoint here;          /* its text has the ids of the topic and the cluster */
    struct krc_committed_query *offsets; /* the group's, for all partitions */
    size_t count;
    int group_result;
};

/* Returns the length of an id in a checkpoint's text, or 0 if it is unknown.
 * docs/reference/services.md names the fields that a program may read. */
static size_t find_id(const struct krc_checkpoint *at, const char *label, const char **id)
{
    *id = strstr(at->text, label);
    *id = *id != NULL ? *id + strlen(label) : "";
    return strspn(*id, "A") == 22 ? 0 : strcspn(*id, " "); /* that is a topic id of zeros */
}

static bool differs(const char *label, const struct row *row, const struct topic *t)
{
    const char *a, *b;
    size_t len = find_id(&row->at, label, &a);
    return len > 0 && find_id(&t->here, label, &b) > 0 && strncmp(a, b, len + 1) != 0;
}

static bool any_has_mark(const struct topic *t, const char *mark)
{
    for (size_t i = 0; i < t->count; i++)
        if (has_mark(&t->offsets[i], mark))
            return true;
    return false;
}

static bool has_prefix(const char *name, const char *rest)
{
    size_t len = strlen(name), rest_len = strlen(rest);
    return len > rest_len && strcmp(name + len - rest_len, rest) == 0 &&
           strchr("._-", name[len - rest_len - 1]) != NULL;
}

/* Returns whether this row shows that the topic is a copy whose records were saved from elsewhere. */
static bool is_of_original(const struct row *row, const struct topic *t, bool has_rows)
{
    const char *id;
    if (strcmp(row->topic, t->name) == 0)
        return differs(" topic=", row, t) &&
               (any_has_mark(t, MARK " moved") || (find_id(&row->at, " cluster=", &id) == 0 &&
                                                   find_id(&t->here, " cluster=", &id) > 0));
    if (has_rows || !differs(" cluster=", row, t))
        return false;
    return any_has_mark(t, MARK)
               ? has_prefix(t->name, row->topic) || has_prefix(row->topic, t->name)
               : has_prefix(t->name, row->topic) && !any_has_mark(t, "");
}

static bool has_other_clients_offset(const struct topic *t)
{
    for (const struct krc_committed_query *at = t->offsets; at < t->offsets + t->count; at++)
        if (at->offset >= 0 && !has_mark(at, MARK) && !has_mark(at, "krc-reset"))
            return true;
    return false;
}

/* Looks at the group's offsets in all other topics.  That frees the metadata of this topic's
 * offsets, so they are fetched again. */
static bool has_marks_elsewhere(saver *s, const struct topic *t)
{
    if (!KAFKA(krc_load_topics, s->member, NULL, 0))
        return false;
    struct topic others = {.offsets = resized(NULL, 0, 0)};
    struct krc_partition p;
    for (size_t i = 0; krc_source_partition(s->member, i, &p); i++)
        if (strcmp(p.topic, t->name) != 0) {
            others.offsets = resized(others.offsets, others.count + 1, sizeof *others.offsets);
            others.offsets[others.count++] =
                (struct krc_committed_query){p.topic, p.partition, .offset = -1};
        }
    for (size_t i = 0; i < t->count; i++)
        t->offsets[i].metadata = NULL;
    bool has_marks = KAFKA(krc_list_committed, s->member, others.offsets, others.count) &&
                     any_has_mark(&others, MARK);
    free(others.offsets);
    return KAFKA(krc_list_committed, s->member, t->offsets, t->count) && has_marks;
}

/* For a topic without rows: returns whether it may be a copy in which another client has committed. */
static bool is_doubtful(const saver *s, const struct topic *t)
{
    for (size_t i = 0; i < s->row_count; i++)
        if (differs(" cluster=", &s->rows[i], t) &&
            (has_prefix(t->name, s->rows[i].topic) || has_prefix(s->rows[i].topic, t->name)))
            return has_other_clients_offset(t);
    return false;
}

static void check_topic(saver *s, const struct topic *t)
{
    bool has_rows = find_row(s, t->name, -1) != NULL, needs_group = !has_rows;
    bool is_copy = !has_rows && s->row_count > 0 && any_has_mark(t, MARK " moved");
    for (size_t i = 0; s->has_cluster && i < s->row_count; i++) {
        is_copy |= is_of_original(&s->rows[i], t, has_rows);
        needs_group |= strcmp(s->rows[i].topic, t->name) == 0 && differs(" topic=", &s->rows[i], t);
    }
    if (needs_group)
        check_kafka(s, t->group_result);
    if (!has_rows && !is_copy && is_doubtful(s, t)) {
        is_copy = has_marks_elsewhere(s, t);
        write_log(s, KRC_LEVEL_WARNING,
                  "\"%s\" has another client's offsets, and looks like a copy of another cluster's "
                  "topic in krc_checkpoints; if it is, a start there repeats or skips records. If "
                  "it is not, choose the start with krc offsets reset",
                  t->name);
    }
    if (is_copy)
        set_failure(s, FINAL,
                    "\"%s\" is a copy, and the rows in krc_checkpoints belong to its original: "
                    "stop all members, find the new offsets with krc offsets translate, and write "
                    "them into the rows, with this topic's name and NULL in the column checkpoint; "
                    "or move the group, and start a member on krc.sql first",
                    t->name);
    if (!has_rows && any_has_mark(t, MARK))
        set_failure(s, FINAL,
                    "the group has saved records of \"%s\", but the database has lost their rows "
                    "in krc_checkpoints: connect to the right database; or stop all members, and "
                    "continue at the group's offsets, which may repeat the last three seconds, "
                    "after krc offsets reset %s %s --to-current --execute",
                    t->name, shell_argument("-g", s->group).text,
                    shell_argument("-t", t->name).text);
}

/* Returns whether an operator has changed the offset, or cleared the text. */
static bool is_edited(const struct row *row)
{
    const char *offset;
    return find_id(&row->at, " offset=", &offset) == 0 ||
           strtoll(offset, NULL, 10) != row->at.next_offset;
}

static void check_partition(saver *s, const struct topic *t, const struct row *row)
{
    const struct krc_committed_query *group = t->offsets;
    while (group < t->offsets + t->count && group->partition != row->partition)
        group++;
    if (group == t->offsets + t->count || group->offset <= row->at.next_offset ||
        differs(" topic=", row, t) || differs(" cluster=", row, t) || has_mark(group, "krc-reset"))
        return;
    if (!has_mark(group, MARK) && !is_edited(row))
        set_failure(s, FINAL,
                    "%s-%d: another client has committed offset %lld, but the row in "
                    "krc_checkpoints is at %lld: if it has saved the records in between, set "
                    "next_offset to its offset; if not, set checkpoint to NULL",
                    row->topic, (int)row->partition, (long long)group->offset,
                    (long long)row->at.next_offset);
    if (has_mark(group, MARK " moved") && is_edited(row))
        return; /* an operator has translated the row */
    if (has_mark(group, MARK) && !s->has_warned_of_rewind)
        write_log(
            s, KRC_LEVEL_WARNING,
            "%s-%d: the group is ahead of krc_checkpoints; unless the log was truncated, this "
            "database was rewound or restored, or is a copy that needs a group.id of its own",
            row->topic, (int)row->partition);
    s->has_warned_of_rewind |= has_mark(group, MARK);
}

static void add_partitions(saver *s, const struct topic *t)
{
    const struct row *known = find_row(s, t->name, -1);
    if (known != NULL && differs(" cluster=", known, t))
        set_failure(s, FINAL,
                    "the rows of \"%s\" are from another cluster: see krc offsets translate",
                    t->name);
    insert_rows(s, t->name, t->offsets, t->count);
}

/* The offsets come before the rows, because members write them in the other order. */
static struct topic look_up_topic(saver *s, const struct row *own)
{
    struct topic t = {own->topic, .offsets = resized(NULL, 0, 0)};
    struct krc_partition p;
    if (!KAFKA(krc_seek, s->member, t.name, own->partition, 0) ||
        !KAFKA(krc_checkpoint, s->member, t.name, own->partition, &t.here))
        return t;
    for (size_t i = 0; krc_source_partition(s->member, i, &p); i++)
        if (strcmp(p.topic, t.name) == 0) {
            t.offsets = resized(t.offsets, t.count + 1, sizeof *t.offsets);
            t.offsets[t.count++] = (struct krc_committed_query){t.name, p.partition, .offset = -1};
        }
    if (s->has_cluster)
        t.group_result = krc_list_committed(s->member, t.offsets, t.count, &s->error);
    read_rows(s);
    return t;
}

void place_topic(saver *s, const struct row *own)
{
    struct topic t = look_up_topic(s, own);
    check_topic(s, &t);
    FOR_EACH_SHARE (s) {
        int32_t partition = share->seen.partition;
        if (share->state != UNPLACED || strcmp(share->seen.topic, t.name) != 0)
            continue;
        const struct row *row = find_row(s, t.name, partition);
        if (row != NULL)
            check_partition(s, &t, row);
        else
            add_partitions(s, &t);
        if ((row = find_row(s, t.name, partition)) != NULL &&
            KAFKA(krc_seek_checkpoint, s->member, t.name, partition, &row->at)) {
            if (row->at.next_offset != share->seen.at.next_offset)
                share->stuck_since_ms = 0;
            share->seen = *row;
            share->state = PLACED;
        }
    }
    free(t.offsets);
}
