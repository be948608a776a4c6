/*
 * Finds the files of an archive by their names, for the early releases whose stores did not list
 * all files.
 */
#include "archive/unlisted.h"

#include "archive/file_names.h"
#include "store_tables/sinks.h"
#include "util/cleanup.h"

struct finding {
    struct krc_store *store;
    krc_stored_file_fn *each;
    void *arg;
    krc_error *error;
    struct krc_naming naming;
};

static int pass(const struct finding *f, const struct krc_file_id *id, int64_t bytes,
                bool is_finished)
{
    char name[KRC_FILE_NAME_MAX];
    krc_format_file_name(&f->naming, id, name);
    struct krc_stored_file file = {
        id->topic,         id->partition,     id->history,      id->first_offset,
        .last_offset = -1, .records = -1,     .bytes = bytes,   .is_finished = is_finished,
        .name = name,      .min_time_ms = -1, .max_time_ms = -1};
    return f->each(f->arg, &file, f->error);
}

static int pass_newest(void *arg, const char *group, const char *topic, int32_t partition,
                       const struct krc_stored *stored)
{
    const struct finding *f = arg;
    struct krc_stored_sink at;
    (void)group, (void)stored;
    int found = krc_store_load_sink(f->store, topic, partition, &at, f->error);
    if (found <= 0 || at.file_offset < 0)
        return found < 0 ? found : KRC_OK;
    struct krc_file_id id = krc_file_id_of(topic, partition, at.history, at.file_offset);
    return pass(f, &id, at.length, false);
}

static int pass_if_older(const struct finding *f, struct krc_file_id *id, int64_t bytes)
{
    struct krc_stored_sink at;
    int found = krc_store_load_sink(f->store, id->topic, id->partition, &at, f->error);
    if (found <= 0)
        return found;
    bool is_older =
        id->history < at.history ||
        (id->history == at.history && id->first_offset >= 0 && id->first_offset < at.file_offset);
    if (id->first_offset < 0) /* the name has none; this is a lower bound */
        id->first_offset = 0;
    return is_older ? pass(f, id, bytes, true) : KRC_OK;
}

static int pass_older(const struct finding *f, struct krc_storage *storage)
{
    KRC_AUTO(krc_listing_free) struct krc_listing l = {KRC_LIST_FILES, .prefix = ""};
    struct krc_file_id id;
    KRC_TRY(krc_storage_list(storage, &l, f->error));
    for (size_t i = 0; i < l.count; i++)
        if (krc_parse_file_name(&f->naming, l.entries[i].name, &id))
            KRC_TRY(pass_if_older(f, &id, l.entries[i].bytes));
    return KRC_OK;
}

int krc_each_unlisted_file(struct krc_store *store, struct krc_storage *storage,
                           krc_stored_file_fn *each, void *arg, krc_error *error)
{
    struct finding f = {store, each, arg, .error = error};
    int rc = krc_store_has_offsets(store, error);
    if (rc <= 0)
        return rc;
    KRC_TRY(krc_load_naming(store, &f.naming, error));
    rc = pass_older(&f, storage);
    return rc != KRC_OK ? rc : krc_store_each(store, NULL, pass_newest, &f, error);
}
