/*
 * Parses the paths of record.drop, and applies them to records.
 */
#include "output/fields/drops.h"

#include "output/decode/dropping.h"
#include "output/decode/envelope.h"
#include "output/decode/unreadable.h"
#include "output/fields/renames.h"
#include "util/cleanup.h"

static_assert((int)KRC_DROP_PATHS_MAX == (int)KRC_PATHS_MAX);

struct krc_drops {
    struct krc_field_decoder *decoder;
    struct krc_paths paths;
    _Atomic(uint64_t) unchecked;
    bool drops_key;
    struct krc_drop_paths within[KRC_PATH_HEADERS + 1]; /* by enum krc_path_root */
    /* A column or a directory that would find nothing in an envelope whose schema is dropped. */
    const struct krc_path *needs_envelope[2];
    struct krc_unreadable withheld;
    struct krc_renames renames[2]; /* without a `decoder` if there is nothing to check */
};

/* ---- Paths ----------------------------------------------------------------------------------- */

/* The check of a new output only asks whether some item has the field. */
static int accept_no_item(const void *, const struct krc_field_value *, struct krc_buffer *,
                          krc_error *)
{
    return 0;
}

static bool has_names(const struct krc_path *path)
{
    for (int i = 0; i < path->count; i++)
        if (path->steps[i].index == KRC_STEP_MEMBER)
            return true;
    return false;
}

static const char *objection_to_drop(const struct krc_path *path)
{
    if (path->has_star)
        return "name each field, or the object that contains them";
    for (int i = 0; i < path->count; i++)
        if (path->steps[i].index >= 0)
            return "write [], which stands for every item of the array";
    if (path->root > KRC_PATH_HEADERS)
        return "it takes only key, headers.NAME, and fields of the key or the value";
    return has_names(path) || (path->root == KRC_PATH_KEY && path->count == 0)
               ? NULL
               : "name a field, because a record without its value would look like a tombstone";
}

static int parse_drops(struct krc_paths *paths, const char *text, krc_error *error)
{
    paths->takes_stars = true;
    do {
        int index = krc_paths_take(paths, &text, KRC_SIGNS_OF_LISTS, KRC_DROP_FLAG, error);
        KRC_TRY(index);
        struct krc_path *path = &paths->list[index];
        const char *objection = *text != ',' && *text != '\0'
                                    ? "write a name that contains = or ! as [\"NAME\"]"
                                    : objection_to_drop(path);
        if (objection != NULL)
            return krc_fail(error, KRC_E_INVALID,
                            "invalid path in " KRC_DROP_FLAG " \"%.200s\": %s", path->text,
                            objection);
        path->test.accepts = accept_no_item;
    } while (*text++ == ',');
    return KRC_OK;
}

static int list_names(struct krc_drops *d, int index, krc_error *error)
{
    const struct krc_path *path = &d->paths.list[index];
    struct krc_drop_paths *within = &d->within[path->root];
    struct krc_bytes *names = krc_arena_take(&d->paths.arena, (size_t)path->count * sizeof *names);
    int count = 0;
    if (names == NULL)
        return krc_fail_nomem(error, (size_t)path->count * sizeof *names);
    for (const struct krc_path_step *step = path->steps; step < path->steps + path->count; step++)
        if (step->index == KRC_STEP_MEMBER) {
            names[count++] = step->name;
            within->lengths |= UINT64_C(1) << step->name.len % 64;
            within->sieve[krc_drop_sieve_index(step->name)] |= KRC_PATH_BIT(index);
        }
    within->list[index] = (struct krc_drop_path){names, count};
    within->all |= KRC_PATH_BIT(index);
    return KRC_OK;
}

static int join_decoder(struct krc_drops *d, enum krc_record_field which, krc_error *error)
{
    if (d->within[which].all == 0 || !krc_is_searched_decoded(d->decoder, which))
        return KRC_OK;
    krc_field_decoder_report_to(d->decoder, which, &d->withheld);
    bool is_json;
    if (d->withheld.owner.config->checks_filter_paths &&
        krc_field_decoder_has_columns(d->decoder, which, &is_json) && !is_json &&
        krc_field_decoder_has_versions(d->decoder, which))
        d->renames[which] =
            (struct krc_renames){d->decoder, which, &d->paths, .mutex = PTHREAD_MUTEX_INITIALIZER};
    if (krc_field_decoder_use_drops(d->decoder, which, &d->within[which]))
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "cannot drop %.200s: the type in --decode has no named fields; decode the data "
                    "as JSON, Avro, or Protobuf with its schema",
                    d->paths.list[krc_first_path(d->within[which].all)].text);
}

int krc_drops_new(struct krc_drops **drops, const struct krc_field_decoder_owner *owner,
                  struct krc_field_decoder *decoder, krc_error *error)
{
    const char *text = krc_config_text(owner->config, "record.drop");
    *drops = NULL;
    if (*text == '\0')
        return KRC_OK;
    struct krc_drops *d = *drops = calloc(1, sizeof *d);
    if (d == NULL)
        return krc_fail_nomem(error, sizeof *d);
    d->decoder = decoder;
    d->withheld.owner = *owner;
    d->withheld.outcome = "it is left out, because it may contain a field of --drop";
    KRC_TRY(parse_drops(&d->paths, text, error));
    for (int i = 0; i < d->paths.count; i++)
        if (d->paths.list[i].count == 0)
            d->drops_key = true;
        else
            KRC_TRY(list_names(d, i, error));
    if (owner->config->checks_filter_paths)
        d->unchecked = krc_all_paths(&d->paths);
    KRC_KEY_AND_VALUE (which)
        KRC_TRY(join_decoder(d, which, error));
    return KRC_OK;
}

void krc_drops_free(struct krc_drops *d)
{
    if (d == NULL)
        return;
    KRC_KEY_AND_VALUE (which)
        if (d->renames[which].decoder != NULL)
            krc_renames_close(&d->renames[which]);
    krc_paths_free(&d->paths);
    free(d);
}

const struct krc_paths *krc_drops_paths(const struct krc_drops *d)
{
    return &d->paths;
}

/* Equal paths share an index, so the second text adds only its new paths to the list of the first one.
 * Returns the index of the first of those. */
static int parse_both(struct krc_paths *both, const char *first, const char *second,
                      krc_error *error)
{
    if (strcmp(first, "none") != 0)
        KRC_TRY(parse_drops(both, first, error));
    int count = both->count;
    if (strcmp(second, "none") != 0)
        KRC_TRY(parse_drops(both, second, error));
    return count;
}

int krc_drops_extend(const char *now, const char *earlier, krc_error *error)
{
    KRC_AUTO(krc_paths_free) struct krc_paths both = {};
    krc_error why;
    int count = parse_both(&both, now, earlier, &why);
    return count == KRC_E_NOMEM ? krc_return(count, &why, error) : count == both.count;
}

int krc_drops_added(const struct krc_drops *d, const char *earlier, uint64_t *added,
                    krc_error *error)
{
    KRC_AUTO(krc_paths_free) struct krc_paths both = {};
    int count = parse_both(&both, earlier, "none", error);
    KRC_TRY(count);
    *added = 0;
    for (int i = 0; i < d->paths.count; i++) {
        const char *text = d->paths.list[i].text;
        int index = krc_paths_take(&both, &text, KRC_SIGNS_OF_LISTS, KRC_DROP_FLAG, error);
        KRC_TRY(index);
        *added |= index >= count ? KRC_PATH_BIT(i) : 0;
    }
    return KRC_OK;
}

uint64_t krc_drops_unchecked(const struct krc_drops *d)
{
    return d->unchecked;
}

void krc_drops_set_checked(struct krc_drops *d, uint64_t paths)
{
    d->unchecked &= ~paths;
}

uint64_t krc_drops_due_for_check(const struct krc_drops *d, const struct krc_record *records,
                                 size_t count)
{
    uint64_t unchecked = d->unchecked, met = 0;
    for (const struct krc_record *r = records; unchecked != 0 && r < records + count; r++)
        met |= d->paths.of_root[KRC_PATH_HEADERS] |
               (r->key.data != NULL ? d->paths.of_root[KRC_PATH_KEY] : 0) |
               (r->value.data != NULL ? d->paths.of_root[KRC_PATH_VALUE] : 0);
    return unchecked & met;
}

bool krc_drops_look_into(const struct krc_drops *d, enum krc_record_field which)
{
    return d != NULL && d->within[which].all != 0;
}

const struct krc_path *krc_drops_find(const struct krc_drops *d, const struct krc_path *path,
                                      const struct krc_bytes *member)
{
    if (d == NULL || path->root > KRC_PATH_HEADERS)
        return NULL;
    KRC_EACH_PATH (i, d->paths.of_root[path->root] & ~d->within[path->root].all)
        return &d->paths.list[i];
    struct krc_drop_cursor cursor = {.paths = &d->within[path->root]};
    uint64_t set = cursor.paths->all;
    for (int i = 0; i < path->count + (member != NULL); i++) {
        if (i < path->count && path->steps[i].index != KRC_STEP_MEMBER)
            continue;
        set = krc_drop_enter(&cursor, set, i < path->count ? path->steps[i].name : *member);
        KRC_EACH_PATH (ending, krc_drop_ending(&cursor, set))
            return &d->paths.list[ending];
    }
    return NULL;
}

static bool may_begin_in_payload(const struct krc_path *path)
{
    return path->root <= KRC_PATH_VALUE &&
           (path->count > 0 ? !krc_bytes_are(path->steps->name, "payload") : path->has_star);
}

int krc_drops_refuse_use(struct krc_drops *d, const struct krc_path *path, const char *flag,
                         krc_error *error)
{
    const struct krc_path *dropped = krc_drops_find(d, path, NULL);
    const struct krc_bytes schema = krc_bytes_of("schema");
    if (may_begin_in_payload(path) &&
        krc_drops_find(d, &(struct krc_path){.root = path->root}, &schema) != NULL)
        d->needs_envelope[path->root] = path;
    if (dropped == NULL)
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "%s cannot use %.200s, because --drop removes %.200s: leave out one of the two",
                    flag, path->text, dropped->text);
}

/* ---- Records --------------------------------------------------------------------------------- */

/* What no decoder will read becomes empty, which is not a tombstone. */
static int withhold(struct krc_drops *d, enum krc_record_field which,
                    const struct krc_topic_partition *place, const struct krc_record *record,
                    struct krc_buffer *room, krc_error *error)
{
    const struct krc_bytes why = krc_bytes_of(error->message);
    krc_unreadable_add(&d->withheld, which, place, record->offset, why);
    if (!krc_is_searched_decoded(d->decoder, which))
        return KRC_OK;
    KRC_TRY(krc_buffer_append(room, KRC_WITHHELD_MARK, strlen(KRC_WITHHELD_MARK), error));
    return krc_buffer_append(room, why.data, why.len, error);
}

static int drop_fields_of(struct krc_drops *d, enum krc_record_field which,
                          const struct krc_topic_partition *place, const struct krc_record *record,
                          struct krc_buffer *room, krc_error *error)
{
    const struct krc_bytes data = which == KRC_RECORD_KEY ? record->key : record->value;
    struct krc_dropping x = {
        {.paths = &d->within[which]}, room, place->topic, .envelopes = d->paths.envelopes};
    size_t start = room->len;
    int rc;
    if (krc_field_decoder_drops(d->decoder, which) != NULL) {
        rc = krc_drop_fields(d->decoder, which, place, record, &x, error);
    } else {
        struct krc_decoding json = {krc_cursor(data.data, data.len), .error = error};
        krc_drop_from_json(&json, &x, KRC_ROOT_IS_ENVELOPE);
        rc = json.rc;
    }
    if (rc >= 0 && x.has_seen_envelope && d->needs_envelope[which] != NULL)
        return krc_fail(error, KRC_E_INVALID,
                        "%.200s would find nothing, because --drop removes the schema of Kafka "
                        "Connect's envelope: name payload in that path, or keep the schema",
                        d->needs_envelope[which]->text);
    if (rc >= 0 && x.schema.self != NULL && d->renames[which].decoder != NULL)
        return krc_renames_check(&d->renames[which], place, record, &x.schema, error);
    if (rc != KRC_E_CORRUPT)
        return rc;
    room->len = start;
    return withhold(d, which, place, record, room, error);
}

static int drop_headers(const struct krc_drops *d, struct krc_record *record,
                        struct krc_buffer *room, krc_error *error)
{
    struct krc_drop_cursor cursor = {.paths = &d->within[KRC_PATH_HEADERS]};
    struct krc_bytes rest = record->headers;
    struct krc_header header;
    record->header_count = 0;
    for (const uint8_t *start = rest.data; krc_header_next(&rest, &header); start = rest.data) {
        uint64_t entered = krc_drop_enter(&cursor, cursor.paths->all, header.key);
        krc_drop_leave(&cursor, entered);
        if (entered == 0)
            KRC_TRY(krc_buffer_append(room, start, (size_t)(rest.data - start), error));
        record->header_count += entered == 0;
    }
    return KRC_OK;
}

static struct krc_bytes *part_of(struct krc_record *record, enum krc_path_root root)
{
    return root == KRC_PATH_KEY     ? &record->key
           : root == KRC_PATH_VALUE ? &record->value
                                    : &record->headers;
}

/* The room may move while it grows, so the parts get their addresses last. */
int krc_drops_apply(struct krc_drops *d, const struct krc_topic_partition *place,
                    struct krc_record *records, size_t count, struct krc_buffer *room,
                    krc_error *error)
{
    enum { KEPT_BYTES = 4 << 20 };
    struct {
        struct krc_bytes *part;
        size_t start, end;
    } changes[KRC_DROPS_RECORDS_MAX * (KRC_PATH_HEADERS + 1)], *change = changes;
    krc_buffer_trim(room, KEPT_BYTES);
    room->len = 0;
    KRC_TRY(krc_buffer_reserve(room, 1, error)); /* an empty part is not null */
    for (struct krc_record *r = records; r < records + count; r++) {
        if (d->drops_key)
            r->key = (struct krc_bytes){};
        for (enum krc_path_root root = KRC_PATH_KEY; root <= KRC_PATH_HEADERS; root++) {
            if (d->within[root].all == 0 || (change->part = part_of(r, root))->data == NULL)
                continue;
            change->start = room->len;
            KRC_TRY(root == KRC_PATH_HEADERS
                        ? drop_headers(d, r, room, error)
                        : drop_fields_of(d, (enum krc_record_field)root, place, r, room, error));
            change++->end = room->len;
        }
    }
    for (auto c = changes; c < change; c++)
        *c->part = (struct krc_bytes){room->data + c->start, c->end - c->start};
    return KRC_OK;
}

int krc_drops_prepare(struct krc_drops *d, const struct krc_topic_partition *place,
                      const struct krc_record *record, krc_error *error)
{
    KRC_KEY_AND_VALUE (which)
        if (d != NULL && d->renames[which].decoder != NULL)
            KRC_TRY(krc_renames_prepare(&d->renames[which], place, record, error));
    return KRC_OK;
}

void krc_drops_report(struct krc_drops *d)
{
    if (d != NULL)
        krc_unreadable_report(&d->withheld);
}
