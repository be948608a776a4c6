/*
 * Finds and reports the files that exist in an archive but are not read.
 *
 * Only names and sizes are compared, so this costs no request.
 */
#include "archive/left_out.h"

#include <stdio.h>

#include "archive/manifest_rows.h"
#include "base/findings/findings.h"
#include "base/vec.h"

static const struct krc_manifest_file *file_with_id(const struct krc_manifest_history *h,
                                                    const struct krc_file_id *id)
{
    size_t low = krc_count_below(id->first_offset, h->files, h->file_count, sizeof *h->files,
                                 offsetof(struct krc_manifest_file, row.first_offset));
    return low < h->file_count &&
                   (id->first_offset < 0 || h->files[low].row.first_offset == id->first_offset)
               ? &h->files[low]
               : NULL;
}

static void count_left_out(struct krc_manifest_history *h, enum krc_left_out why, const char *name)
{
    if (h->left_out[why].count++ == 0)
        h->left_out[why].first = name;
}

/* Until the replay has passed its records again, it is as good as a stray. */
static int note_aside(struct krc_manifest *m, const struct krc_entry *entry,
                      const struct krc_file_id *id, krc_error *error)
{
    struct krc_manifest_history *h = krc_manifest_find(m, id->topic, id->partition, id->history);
    const struct krc_manifest_file *own = h != NULL ? file_with_id(h, id) : NULL;
    if (h == NULL || id->first_offset >= h->account.to)
        return krc_manifest_add_stray(m, entry->name, id, error);
    if (own != NULL && own == &h->files[h->file_count - 1] && own->row.bytes < entry->bytes &&
        !own->row.is_finished)
        return krc_manifest_add_stray(m, entry->name, id, error);
    count_left_out(h, KRC_LEFT_ASIDE, entry->name);
    return KRC_OK;
}

/* A journal's rows may not be looked up, and a member's may be pending. */
static void note_if_unlisted(struct krc_manifest *m, const char *name, const struct krc_file_id *id)
{
    struct krc_manifest_history *h = krc_manifest_find(m, id->topic, id->partition, id->history);
    if (h == NULL || file_with_id(h, id) != NULL)
        return;
    if (krc_expired_skip(&h->expired, id->first_offset) > id->first_offset)
        count_left_out(h, KRC_LEFT_EXPIRED, name);
    else if (m->origin == KRC_FROM_STORE && !m->settings.is_shared && h->file_count > 0 &&
             id->first_offset < h->files[h->file_count - 1].row.first_offset)
        count_left_out(h, KRC_LEFT_UNKNOWN, name);
}

static int note_surplus(struct krc_manifest *m, const struct krc_surplus *x, krc_error *error)
{
    const char *name = x->name;
    if (x->committed > 0)
        KRC_TRY(krc_arena_format(&m->texts, &name, error, "the end of %s", name));
    return krc_manifest_add_stray(m, name, &x->id, error);
}

int krc_manifest_find_left_out(struct krc_manifest *m, struct krc_store *store,
                               const struct krc_surplus_search *surplus, krc_error *error)
{
    struct krc_naming naming;
    struct krc_file_id id;
    for (size_t i = 0; i < surplus->count; i++)
        if (surplus->list[i].has_records && surplus->list[i].origin == KRC_SURPLUS_COMMITTED)
            KRC_TRY(note_surplus(m, &surplus->list[i], error));
    KRC_TRY(krc_load_naming(store, &naming, error));
    if (m->origin == KRC_FROM_JOURNAL && naming.pattern == KRC_STEM)
        naming.pattern = KRC_STEM_OFFSET;
    for (size_t i = 0; i < m->listing.count; i++) {
        const struct krc_entry *entry = &m->listing.entries[i];
        const char *before = krc_name_before_aside(entry->name);
        if (before != NULL && krc_is_own_or_staged(&naming, before, &id))
            KRC_TRY(note_aside(m, entry, &id, error));
        else if (krc_is_own_name(&naming, entry->name, &id))
            note_if_unlisted(m, entry->name, &id);
    }
    return KRC_OK;
}

bool krc_describe_left_out(const struct krc_manifest_history *h, enum krc_left_out why, char *text,
                           size_t size)
{
    static const char *const reasons[] = {
        [KRC_LEFT_EXPIRED] = "a prune has recorded them as expired; to read them, copy them to "
                             "another directory, or else delete them",
        [KRC_LEFT_ASIDE] = "a replay has set them aside, because its offset store did not list "
                           "them; read them where they are, and then move or delete them",
        [KRC_LEFT_UNKNOWN] =
            "the manifest does not list them, so they may belong to another archive"};
    if (h->left_out[why].count == 0)
        return false;
    snprintf(text, size, "%zu files are present but left out, such as %.140s/%.140s: %s",
             h->left_out[why].count, h->manifest->storage->location, h->left_out[why].first,
             reasons[why]);
    return true;
}

int krc_report_left_out(const struct krc_manifest_history *history, krc_findings *findings,
                        krc_error *error)
{
    char text[sizeof error->message];
    for (enum krc_left_out why = 0; why < KRC_LEFT_REASONS; why++)
        if (krc_describe_left_out(history, why, text, sizeof text))
            KRC_TRY(krc_report(
                findings, why == KRC_LEFT_EXPIRED ? KRC_FOUND_NOTE : KRC_FOUND_ARCHIVE_UNPROVEN,
                KRC_IN_PARTITION(history->topic, history->partition), error, "%s", text));
    return KRC_OK;
}
