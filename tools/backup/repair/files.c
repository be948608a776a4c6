/*
 * Checks the files of a backup under repair, and rebuilds their manifest rows.
 *
 * Walks through each history in the order of its offsets.  A file with a row must have its checksum.  One
 * without a row is *adopted* as far as its batches are sound.  A damaged one that cannot be replaced
 * is salvaged.  What remains are holes.
 */
#include "archive/reading/segments.h"
#include "backup/repair/bounds.h"
#include "backup/repair/changes.h"
#include "backup/repair/holes.h"
#include "backup/repair/salvage.h"
#include "backup/repair/scan.h"
#include "backup/repair/unpublished.h"
#include "base/bytes.h"
#include "base/vec.h"
#include "consumer/config/config.h"
#include "util/cleanup.h"

struct history_walk {
    struct krc_repairing *r;
    struct krc_mended_partition *p;
    struct krc_mended_history *h;
    struct krc_listing names; /* of its directory, from the next one on */
    int64_t counted;          /* records of the next file that the account has already */
    size_t damaged_files;
};

/* Takes the next file that begins before an offset; NULL: there is none. */
static const struct krc_entry *next_name(struct history_walk *w, int64_t before, int64_t *offset)
{
    struct krc_file_id id;
    for (; w->names.count > 0; w->names.entries++, w->names.count--) {
        if (!krc_is_own_name(&w->r->naming, w->names.entries->name, &id))
            continue;
        if ((*offset = id.first_offset) >= before)
            return NULL;
        w->names.count--;
        return w->names.entries++;
    }
    return NULL;
}

/* ---- Files without rows ---------------------------------------------------------------------- */

struct adoption {
    struct krc_scanned_segment *files;
    size_t count;
    int64_t records, markers; /* that they have */
    bool has_damage;
};

/* The piece keeps only the bytes that its row describes. */
static int add_piece(const struct history_walk *w, struct adoption *a,
                     struct krc_salvaged_piece *piece, bool may_end_early)
{
    const struct krc_scan_request request = {
        .first_offset = piece->first_offset, w->r->is_compressed, .may_end_early = may_end_early};
    KRC_TRY(KRC_GROW(a->files, a->count, w->r->error));
    struct krc_scanned_segment *found = &a->files[a->count++];
    KRC_TRY(krc_scan_bytes(found, (struct krc_bytes){piece->bytes.data, piece->bytes.len}, request,
                           w->r->error));
    piece->bytes.len = (size_t)found->row.bytes;
    found->continues = piece->continues;
    a->records += found->row.records;
    a->markers += found->markers;
    return KRC_OK;
}

static int put_piece(const struct history_walk *w, const struct krc_salvaged_piece *piece)
{
    const struct krc_file_id id =
        krc_file_id_of(w->h->topic, w->h->partition, w->h->number, piece->first_offset);
    char name[KRC_FILE_NAME_MAX];
    krc_format_file_name(&w->r->naming, &id, name);
    return krc_repair_put(w->r, name, (struct krc_bytes){piece->bytes.data, piece->bytes.len});
}

static int report_piece(const struct history_walk *w, const struct krc_scanned_segment *found,
                        const char *path)
{
    return krc_repair_step(
        w->r, KRC_IN_OFFSETS(w->h->topic, w->h->partition, found->row.first_offset, found->to),
        "put the intact offsets %lld to %lld of %s into a file of their own",
        (long long)found->row.first_offset, (long long)found->to - 1, path);
}

struct orphan_rest {
    const struct history_walk *w;
    struct adoption *adoption;
    const struct krc_scan_request *request;
    const char *path;
};

static int adopt_piece(void *arg, struct krc_salvaged_piece *piece)
{
    const struct orphan_rest *o = arg;
    if (!piece->has_records || piece->first_offset == o->request->first_offset)
        return KRC_OK;
    KRC_TRY(add_piece(o->w, o->adoption, piece, o->request->may_end_early));
    KRC_TRY(put_piece(o->w, piece));
    return report_piece(o->w, &o->adoption->files[o->adoption->count - 1], o->path);
}

/* Plain segments can be read without any manifest, also behind their damage. */
static int salvage_orphan(const struct history_walk *w, struct adoption *a,
                          const struct krc_scan_request *q, struct krc_offset_range rest)
{
    const struct krc_repair_path path = krc_repair_path(w->r, q->entry->name);
    const struct krc_manifest_file file = {
        {w->h->topic, w->h->partition, w->h->number, q->first_offset, -1, .bytes = q->entry->bytes},
        .path = path.text,
        .name = q->entry->name,
        .size = q->entry->bytes};
    return krc_salvage(w->r, &file, rest, adopt_piece, &(struct orphan_rest){w, a, q, file.path});
}

/* Only a file that could grow may have markers too early, and only the last. */
static int scan_orphan(struct history_walk *w, struct adoption *a, const struct krc_entry *entry,
                       int64_t offset)
{
    struct krc_repairing *r = w->r;
    struct history_walk rest = *w;
    bool could_grow =
        krc_repair_had_store(r) && (!krc_repair_has_journals(r) || w->p->last_commit == 0);
    int64_t next = INT64_MAX;
    bool is_last = next_name(&rest, INT64_MAX, &next) == NULL;
    if (is_last && offset < INT64_MAX - INT32_MAX) /* as in Kafka, and in the reader */
        next = offset + INT32_MAX + 1;
    const struct krc_scan_request request = {.storage = r->storage,
                                             .entry = entry,
                                             .first_offset = offset,
                                             .is_compressed = r->is_compressed,
                                             .may_end_early = could_grow && is_last,
                                             .end = next,
                                             .epochs = w->h->points.epochs,
                                             .last_point =
                                                 r->is_compressed ? 0 : w->h->points.needs};
    KRC_TRY(KRC_GROW(a->files, a->count, r->error));
    struct krc_scanned_segment *found = &a->files[a->count++];
    KRC_TRY(krc_scan_segment(found, &request, r->error));
    a->records += found->row.records;
    a->markers += found->markers;
    int64_t sound_bytes = found->row.bytes;
    a->has_damage |= sound_bytes < entry->bytes;
    if (sound_bytes < entry->bytes && !r->is_compressed)
        KRC_TRY(salvage_orphan(w, a, &request, (struct krc_offset_range){found->to, next}));
    if (sound_bytes == 0)
        return krc_repair_set_aside(r, entry->name, "it is damaged");
    return sound_bytes == entry->bytes
               ? KRC_OK
               : krc_repair_shorten(r, entry->name, sound_bytes, "its end is damaged");
}

/* A point counts the offsets that compaction had removed.  If that explains all gaps, none is a hole. */
static bool are_gaps_explained(const struct krc_mended_history *h, const struct adoption *a,
                               int64_t end)
{
    int64_t gaps = end - h->account.from - a->records - a->markers;
    return h->listed == NULL && end == h->points.needs &&
           (gaps == h->points.absent ||
            (h->points.lowest_start < 0 && gaps + h->account.from == h->points.absent));
}

static int fill_gap(struct history_walk *w, const struct adoption *a,
                    const struct krc_unlisted_bounds *b, struct krc_offset_range gap)
{
    bool lacks_no_record =
        (b->records >= 0 && a->records == b->records) || gap.from >= b->records_end;
    struct krc_hole hole = {w->p, w->h, .offsets = gap};
    return lacks_no_record && !a->has_damage ? krc_fill_markers(w->r, hole)
                                             : krc_fill_hole(w->r, hole);
}

/* More compacted offsets than the points know would look like missed tombstones to the next backup. */
static void recount_transactions(struct krc_mended_history *h, int64_t markers)
{
    int64_t excess = h->account.absent - h->points.absent;
    if (h->account.to > h->points.needs || h->points.absent < 0 || excess <= 0)
        return;
    h->account.absent -= excess;
    h->account.control += krc_least(markers, excess);
    h->account.aborted += excess - krc_least(markers, excess);
}

static int place_orphans(struct history_walk *w, const struct adoption *a,
                         const struct krc_unlisted_bounds *b)
{
    struct krc_offset_range range = b->offsets;
    int64_t last = a->count > 0 ? a->files[a->count - 1].to : range.from;
    bool is_whole = are_gaps_explained(w->h, a, krc_greatest(last, range.to));
    for (const struct krc_scanned_segment *f = a->files; f < a->files + a->count; f++) {
        if (f->row.bytes == 0)
            continue;
        krc_mended_extend(w->h, f->to, f->row.records - w->counted);
        w->counted = 0;
        if (!is_whole && !f->continues)
            KRC_TRY(fill_gap(w, a, b, (struct krc_offset_range){range.from, f->row.first_offset}));
        KRC_TRY(krc_mended_add_row(w->r, w->h, f->row));
        range.from = f->to;
    }
    krc_mended_extend(w->h, range.to, 0);
    KRC_TRY(is_whole ? KRC_OK : fill_gap(w, a, b, range));
    recount_transactions(w->h, a->markers);
    return KRC_OK;
}

static void free_adoption(struct adoption *a)
{
    for (size_t i = 0; i < a->count; i++)
        free(a->files[i].proof.marks);
    free(a->files);
}

/* Its files begin before `limit`. */
static int adopt(struct history_walk *w, const struct krc_unlisted_bounds *bounds, int64_t limit)
{
    KRC_AUTO(free_adoption) struct adoption a = {0};
    const struct krc_entry *entry;
    int64_t offset;
    w->p->is_changed = true;
    while ((entry = next_name(w, limit, &offset)) != NULL)
        KRC_TRY(scan_orphan(w, &a, entry, offset));
    return place_orphans(w, &a, bounds);
}

static int set_unknown_files_aside(struct history_walk *w, int64_t before)
{
    const struct krc_entry *entry;
    int64_t offset;
    while ((entry = next_name(w, before, &offset)) != NULL)
        if (w->h->listed == NULL || krc_expired_skip(&w->h->listed->expired, offset) == offset)
            KRC_TRY(krc_repair_set_aside(w->r, entry->name, "no commit names it"));
    return KRC_OK;
}

/* ---- Damaged files --------------------------------------------------------------------------- */

struct damaged_file {
    struct history_walk *w;
    const struct krc_manifest_file *file;
    bool is_there;
    struct adoption pieces;
    struct krc_buffer first; /* the piece that gets its name */
};

static int clear_damaged_file(void *arg, const struct krc_hole *hole)
{
    const struct damaged_file *d = arg;
    if (d->is_there)
        KRC_TRY(krc_repair_set_aside(d->w->r, d->file->row.name, "it is damaged"));
    return set_unknown_files_aside(d->w, hole->offsets.to); /* their names may be needed */
}

static int keep_salvaged_piece(void *arg, struct krc_salvaged_piece *piece)
{
    struct damaged_file *d = arg;
    KRC_TRY(add_piece(d->w, &d->pieces, piece, false));
    const struct krc_scanned_segment *found = &d->pieces.files[d->pieces.count - 1];
    KRC_TRY(set_unknown_files_aside(d->w, found->to));
    if (piece->first_offset == d->file->row.first_offset)
        krc_buffer_swap(&d->first, &piece->bytes);
    else
        KRC_TRY(put_piece(d->w, piece));
    return report_piece(d->w, found, d->file->path);
}

/* The damaged file goes last.  If a repair is killed after that, the next one adopts its pieces. */
static int gather_pieces(struct damaged_file *d, struct krc_offset_range offsets)
{
    struct krc_repairing *r = d->w->r;
    const char *name = d->file->row.name;
    const struct krc_entry *entry;
    int64_t offset;
    if (d->is_there && d->file->storage != NULL)
        KRC_TRY(krc_salvage(r, d->file, offsets, keep_salvaged_piece, d));
    if (d->first.len > 0)
        KRC_TRY(krc_repair_replace(r, name, (struct krc_bytes){d->first.data, d->first.len}));
    else if (d->is_there)
        KRC_TRY(krc_repair_set_aside(r, name, "it is damaged"));
    while ((entry = next_name(d->w, offsets.to, &offset)) != NULL)
        KRC_TRY(scan_orphan(d->w, &d->pieces, entry, offset));
    return KRC_OK;
}

static int mend_damaged_file(struct damaged_file *d, struct krc_offset_range offsets)
{
    struct history_walk *w = d->w;
    const struct krc_stored_file *row = &d->file->row;
    const struct krc_unlisted_bounds bounds = {
        .offsets = offsets,
        .records_end = row->last_offset >= 0 ? row->last_offset + 1 : INT64_MAX,
        .records = row->records};
    struct krc_hole hole = {w->p, w->h, offsets, d->file, clear_damaged_file, d};
    struct history_walk ahead = *w;
    int64_t next_file = offsets.to;
    (void)next_name(&ahead, offsets.to, &next_file);
    int rc = krc_replace_file(w->r, &hole, d->is_there ? offsets.from : next_file);
    if (rc != 0)
        return rc;
    KRC_TRY(gather_pieces(d, offsets));
    hole.clear = NULL;
    if (d->pieces.count == 0)
        return krc_fill_hole(w->r, hole);
    w->p->is_changed = true;
    return place_orphans(w, &d->pieces, &bounds);
}

/* ---- Files with rows ------------------------------------------------------------------------- */

/* Whether its committed bytes are as they were: 1 or 0. */
static int is_intact(const struct krc_repairing *r, const struct krc_stored_file *row,
                     int64_t bytes, krc_error *error)
{
    struct krc_scanned_segment found;
    if (bytes < row->bytes || row->checksum.is_known)
        return bytes >= row->bytes
                   ? krc_has_checksum(r->storage, row->name, row->bytes, row->checksum, error)
                   : 0;
    const struct krc_entry entry = {row->name, .bytes = row->bytes};
    int rc = krc_scan_segment(
        &found, &(struct krc_scan_request){r->storage, &entry, .first_offset = row->first_offset},
        error);
    free(found.proof.marks);
    return rc < 0 ? rc : found.row.bytes == row->bytes;
}

struct file_checks {
    const struct history_walk *w;
    struct file_check {
        int64_t bytes; /* -1: it is not there */
        bool is_intact;
    } *results;
};

/* A file may have been published since the listing. */
static int check_listed_file(void *arg, size_t index, krc_error *error)
{
    const struct file_checks *c = arg;
    const struct krc_repairing *r = c->w->r;
    const struct krc_manifest_history *listed = c->w->h->listed;
    const struct krc_manifest_file *file = &listed->files[index];
    struct file_check *result = &c->results[index];
    KRC_TRY(krc_check_interrupt(&r->config->interrupt, "repairing", error));
    int rc = krc_is_stand_in(file)
                 ? 0
                 : r->storage->ops->stat(r->storage, file->row.name, &result->bytes, error);
    if (rc == 0)
        result->bytes = -1;
    if (rc == 1 && !krc_file_has_expired(listed, file))
        rc = is_intact(r, &file->row, result->bytes, error);
    result->is_intact = rc == 1;
    return rc;
}

/* Moves the index to the last stand-in that it has dealt with. */
static int mend_unlisted_files(struct history_walk *w, size_t *index)
{
    const struct krc_manifest_history *listed = w->h->listed;
    struct krc_unlisted_bounds bounds;
    if (krc_file_has_expired(listed, &listed->files[*index]))
        return KRC_OK;
    KRC_TRY(krc_bounds_of_unlisted(listed, *index, &bounds, w->r->error));
    *index = bounds.next - 1;
    return adopt(w, &bounds, bounds.offsets.to);
}

/* A backup has given it up, and counted its records as lost.  As a row, it would fail every point. */
static int place_lost_file(struct history_walk *w, const struct krc_manifest_file *file,
                           struct krc_offset_range offsets)
{
    int64_t counted = krc_least(file->span.lost, w->h->account.lost);
    w->h->account.lost -= counted;
    w->h->account.delivered += counted;
    w->p->is_changed = true;
    return krc_mended_lose(w->r, w->h, offsets);
}

/* A history may end with the markers of transactions that a replay had read in part. */
static int remove_extra_bytes(struct krc_repairing *r, const struct krc_manifest_file *file)
{
    struct krc_buffer markers = {0};
    int rc = krc_load_end_markers(file, &markers, r->error);
    int64_t sound = file->row.bytes + (int64_t)markers.len;
    krc_buffer_free(&markers);
    return rc < 0 || sound == file->size
               ? rc
               : krc_repair_shorten(r, file->row.name, sound, "it is too long");
}

static int mend_listed_file(struct history_walk *w, size_t index, struct file_check check)
{
    const struct krc_manifest_history *listed = w->h->listed;
    const struct krc_manifest_file *file = &listed->files[index];
    const struct krc_stored_file *row = &file->row;
    struct krc_manifest_file found = *file;
    struct krc_offset_range offsets;
    (void)next_name(w, row->first_offset + 1, &(int64_t){0});
    if (krc_file_has_expired(listed, file) && check.bytes < 0)
        return KRC_OK;
    int upload = check.bytes < 0 ? krc_find_upload(w->r, &found) : KRC_NO_UPLOAD;
    KRC_TRY(upload);
    if (check.bytes >= 0 && file->state == KRC_ARCHIVED_STAGED)
        krc_locate_file(w->r, &found, row->name, check.bytes);
    bool is_longer = check.is_intact && check.bytes > row->bytes;
    w->h->has_grown = is_longer && !krc_repair_has_journals(w->r) && !row->is_finished;
    if (is_longer && !w->h->has_grown)
        KRC_TRY(remove_extra_bytes(w->r, file));
    if (check.is_intact || upload == KRC_SOUND_UPLOAD)
        return krc_mended_add_row(w->r, w->h, *row);
    KRC_TRY(krc_bounds_of_file(listed, index, &offsets, w->r->error));
    if (row->fate == KRC_FILE_LOST)
        return place_lost_file(w, file, offsets);
    if (w->damaged_files++ == 0) /* a point that needs a later file reads this one, too */
        krc_repair_record_file(w->r, w->p, file, offsets);
    struct damaged_file damaged = {w, &found,
                                   .is_there = check.bytes >= 0 || upload == KRC_DAMAGED_UPLOAD};
    int rc = mend_damaged_file(&damaged, offsets);
    free_adoption(&damaged.pieces);
    krc_buffer_free(&damaged.first);
    return rc;
}

static int mend_listed_files(struct history_walk *w)
{
    size_t count = w->h->listed->file_count;
    KRC_AUTO_PTR(free) struct file_check *results = calloc(count + 1, sizeof *results);
    struct file_checks c = {w, results};
    if (results == NULL)
        return krc_fail_nomem(w->r->error, count * sizeof *results);
    KRC_TRY(krc_storage_run_each(w->r->storage, count, check_listed_file, &c, w->r->error));
    for (size_t i = 0; i < count; i++) {
        const struct krc_manifest_file *file = &w->h->listed->files[i];
        KRC_TRY(set_unknown_files_aside(w, file->row.first_offset));
        KRC_TRY(krc_is_stand_in(file) ? mend_unlisted_files(w, &i)
                                      : mend_listed_file(w, i, results[i]));
    }
    return KRC_OK;
}

/* ---- Histories ------------------------------------------------------------------------------- */

static struct history_walk begin_walk(struct krc_repairing *r, struct krc_mended_partition *p,
                                      struct krc_mended_history *h)
{
    return (struct history_walk){r, p, h, .names = krc_mended_names(r, h)};
}

/* A history with the same topic before it began when the log was truncated. */
static int begin_unlisted(const struct history_walk *w)
{
    struct krc_mended_history *h = w->h;
    struct history_walk ahead = *w;
    int64_t first = h->points.needs;
    (void)next_name(&ahead, INT64_MAX, &first);
    if (h > w->p->histories)
        h->cause = krc_is_same_topic(&h[-1].topic_id, &h->topic_id) && !h->is_compacted
                       ? KRC_HISTORY_TRUNCATED
                       : KRC_HISTORY_RECREATED;
    bool has_start = h->points.lowest_start >= 0 && h->cause != KRC_HISTORY_TRUNCATED;
    h->account.from = h->account.to =
        krc_greatest(has_start ? krc_least(first, h->points.lowest_start) : first, 0);
    if (has_start || h->account.from == 0 || h->cause == KRC_HISTORY_TRUNCATED)
        return KRC_OK;
    return KRC_REPAIR_FINDS(w->r, ARCHIVE_UNPROVEN, KRC_IN_PARTITION(h->topic, h->partition),
                            "%s-%d begins at offset %lld, and krc cannot tell whether earlier "
                            "files are missing from the backup",
                            h->topic, (int)h->partition, (long long)h->account.from);
}

/* If the store is older than its files, the last one that it knows may have grown. */
static void reopen_last_file(struct history_walk *w)
{
    struct krc_mended_history *h = w->h;
    const struct krc_stored_file *last = &h->rows[--h->row_count];
    struct history_walk again = begin_walk(w->r, w->p, h);
    while (next_name(&again, last->first_offset, &(int64_t){0}) != NULL)
        continue;
    w->names = again.names;
    w->counted = last->records >= 0 ? last->records : INT32_MAX;
}

/* What a killed replay has left beyond its store is no damage, as long as that store stays. */
static int mend_history_end(struct history_walk *w, bool gives_up_store)
{
    struct krc_mended_history *h = w->h;
    struct krc_offset_range range = {h->account.to, krc_greatest(h->account.to, h->points.needs)};
    if (!krc_repair_has_journals(w->r) && !gives_up_store)
        return KRC_OK;
    if (h->has_grown) {
        reopen_last_file(w);
        range.from = h->rows[h->row_count].first_offset;
        range.to = h->points.needs > h->account.to ? range.to : range.from;
    }
    struct history_walk ahead = *w;
    bool has_orphans = next_name(&ahead, INT64_MAX, &(int64_t){0}) != NULL;
    const struct krc_unlisted_bounds bounds = {
        .offsets = range, .records_end = INT64_MAX, .records = -1};
    return has_orphans || range.from < range.to || h->listed == NULL ? adopt(w, &bounds, INT64_MAX)
                                                                     : KRC_OK;
}

/* ---- Partitions ------------------------------------------------------------------------------ */

static int mend_listed_part(struct krc_repairing *r, struct krc_mended_partition *p)
{
    if (r->executes && krc_repair_has_journals(r))
        KRC_TRY(krc_publish_pending(r, p));
    for (struct krc_mended_history *h = p->histories; h < p->histories + p->count; h++) {
        struct history_walk w = begin_walk(r, p, h);
        if (h->listed == NULL)
            continue;
        KRC_TRY(mend_listed_files(&w));
        KRC_TRY(set_unknown_files_aside(&w, h->account.to));
    }
    return KRC_OK;
}

static int mend_rest(struct krc_repairing *r, struct krc_mended_partition *p, bool gives_up_store)
{
    for (struct krc_mended_history *h = p->histories; h < p->histories + p->count; h++) {
        struct history_walk w = begin_walk(r, p, h);
        if (h->listed == NULL && (gives_up_store || krc_repair_has_journals(r)))
            KRC_TRY(begin_unlisted(&w));
        while (h->listed != NULL && next_name(&w, h->account.to, &(int64_t){0}) != NULL)
            continue;
        KRC_TRY(mend_history_end(&w, gives_up_store));
    }
    p->is_changed |= gives_up_store;
    return p->count > 0 ? krc_renew_history(r, p) : KRC_OK;
}

/* The other partitions go on after a file that cannot be read, or a topic that is not allowed.  A store
 * is given up for all of them or none. */
static int keep_repairing(struct krc_repairing *r, struct krc_mended_partition *p, int rc)
{
    if (rc >= 0 || !krc_repair_has_journals(r) || (rc != KRC_E_IO && rc != KRC_E_REFUSED))
        return rc;
    p->is_left = true;
    return KRC_REPAIR_FINDS(r, ERROR, KRC_IN_PARTITION(p->topic, p->partition), "%s",
                            r->error->message);
}

static bool contradicts_store(const struct krc_mended_partition *p)
{
    bool does = p->is_changed;
    for (const struct krc_mended_history *h = p->histories; h < p->histories + p->count; h++)
        does |= h->needs_successor || h->points.needs > h->account.to;
    return does;
}

int krc_repair_files(struct krc_repairing *r)
{
    bool gives_up_store = r->manifest == NULL;
    for (size_t i = 0;
         !krc_repair_has_journals(r) && !gives_up_store && i < r->manifest->history_count; i++)
        gives_up_store = r->manifest->histories[i].stray != NULL;
    for (size_t i = 0; i < r->count; i++) {
        struct krc_mended_partition *p = &r->partitions[i];
        if (!p->is_left)
            KRC_TRY(keep_repairing(r, p, mend_listed_part(r, p)));
        gives_up_store |= !krc_repair_has_journals(r) && contradicts_store(p);
        krc_options_report(r->options, &(struct krc_progress){i + 1, .total = r->count});
    }
    for (struct krc_mended_partition *p = r->partitions; p < r->partitions + r->count; p++)
        if (!p->is_left)
            KRC_TRY(keep_repairing(r, p, mend_rest(r, p, gives_up_store)));
    return KRC_OK;
}
