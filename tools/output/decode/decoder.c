/*
 * Applies the rules (rules.h) to records.
 */
#include "output/decode/decoder.h"

#include <stdio.h>

#include "output/decode/lookups.h"
#include "output/decode/protobuf.h"
#include "output/decode/rules.h"

enum { KEPT_BYTES = 4 << 20 };

static void pass_note(void *arg, enum krc_kind kind, const char *topic, const char *text)
{
    const krc_config *config = arg;
    struct krc_event event = krc_note_event(kind, topic, text);
    event.from = event.to = -1;
    krc_log_event(config, &event);
    if (config->note != NULL)
        config->note(config->note_arg, &event);
}

struct krc_field_decoder_owner krc_application_as_owner(krc_config *config)
{
    return (struct krc_field_decoder_owner){config, pass_note, .arg = config};
}

int krc_field_decoder_open(struct krc_field_decoder **decoder,
                           const struct krc_field_decoder_owner *owner, krc_error *error)
{
    const char *key = krc_config_text(owner->config, "decode.key");
    const char *value = krc_config_text(owner->config, "decode.value");
    *decoder = NULL;
    if (strcmp(key, "bytes") == 0 && strcmp(value, "bytes") == 0)
        return KRC_OK;
    struct krc_field_decoder *d = *decoder = malloc(sizeof *d);
    if (d == NULL)
        return krc_fail_nomem(error, sizeof *d);
    *d = (struct krc_field_decoder){.owner = *owner, .key.name = "key", .value.name = "value"};
    pthread_mutex_init(&d->mutex, NULL);
    krc_writer_ids_init(&d->key.writer_ids);
    krc_writer_ids_init(&d->value.writer_ids);
    if (strcmp(key, "protobuf") == 0 || strcmp(value, "protobuf") == 0)
        owner->note(owner->arg, KRC_KIND_REMARK, "",
                    "protobuf shows only the schema id and message indexes: to decode the message, "
                    "use protobuf:registry or protobuf:FILE");
    KRC_TRY(krc_rule_set(d, &d->key, key, error));
    return krc_rule_set(d, &d->value, value, error);
}

void krc_field_decoder_close(struct krc_field_decoder *d)
{
    if (d == NULL)
        return;
    krc_catalog_free(d->catalog);
    krc_envelopes_free(d->envelopes);
    krc_protobuf_free(d->key.pool);
    krc_protobuf_free(d->value.pool);
    krc_arena_free(&d->schemas);
    krc_partition_map_free(&d->warned);
    krc_writer_ids_free(&d->key.writer_ids);
    krc_writer_ids_free(&d->value.writer_ids);
    pthread_mutex_destroy(&d->mutex);
    free(d);
}

const struct krc_field_decoder_owner *krc_field_decoder_owner_of(const struct krc_field_decoder *d)
{
    return &d->owner;
}

static bool needs_registry(const struct krc_decode_rule *rule)
{
    return rule->row != NULL && rule->row->schema == KRC_SCHEMA_IN_REGISTRY &&
           rule->row->format != KRC_SCHEMA_JSON;
}

int krc_field_decoder_use_store(struct krc_field_decoder *d, struct krc_store *store,
                                krc_error *error)
{
    krc_error ignored;
    if (d == NULL || d->catalog == NULL)
        return KRC_OK;
    int rc = krc_catalog_use_store(d->catalog, store, error != NULL ? error : &ignored);
    bool lacks_source = rc == KRC_E_INVALID && store == NULL;
    return lacks_source && !needs_registry(&d->key) && !needs_registry(&d->value) ? KRC_OK : rc;
}

int krc_field_decoder_use_output(struct krc_field_decoder *d, const char *location,
                                 krc_error *error)
{
    return d != NULL && d->catalog != NULL ? krc_catalog_use_output(d->catalog, location, error)
                                           : KRC_OK;
}

void krc_field_decoder_describe(const struct krc_field_decoder *d, char *text, size_t size)
{
    if (d == NULL) {
        snprintf(text, size, "none");
        return;
    }
    const krc_config *config = d->owner.config;
    bool has_frame = config->decode_frame != KRC_FRAMING_CONFLUENT;
    snprintf(text, size, "key=%s,value=%s%s%s%s", d->key.setting, d->value.setting,
             config->connect_types ? " -X decode.connect.types=true" : "",
             has_frame ? " -X decode.frame=" : "",
             has_frame ? krc_config_text(config, "decode.frame") : "");
}

void krc_field_decoder_continue(struct krc_field_decoder *d, const char *begun)
{
    const char *value = strstr(begun, ",value=");
    if (d == NULL || d->owner.config->accepts_new_schema || value == NULL ||
        strncmp(begun, "key=", strlen("key=")) != 0)
        return;
    krc_rule_continue(&d->key, begun + strlen("key="));
    krc_rule_continue(&d->value, value + strlen(",value="));
}

bool krc_differ_only_in_schemas(const char *left, const char *right)
{
    static const char checksum[] = "(CRC-32C ";
    while (*left != '\0' && *left == *right)
        if (krc_has_prefix(left, checksum) && krc_has_prefix(right, checksum)) {
            left += strcspn(left, ")");
            right += strcspn(right, ")");
        } else {
            left++;
            right++;
        }
    return *left == *right;
}

/* ---- Schemas ------------------------------------------------------------------------------- */

static bool finds_schemas(const struct krc_decode_rule *rule)
{
    return rule->row != NULL && rule->row->find != NULL;
}

bool krc_field_decoder_has_schemas(const struct krc_field_decoder *d)
{
    return d != NULL && (finds_schemas(&d->key) || finds_schemas(&d->value));
}

bool krc_field_decoder_has_fixed_schema(const struct krc_field_decoder *d,
                                        enum krc_record_field which)
{
    const struct krc_decode_rule *rule = which == KRC_RECORD_KEY ? &d->key : &d->value;
    return rule->row != NULL && rule->row->schema == KRC_SCHEMA_IN_FILE && !finds_schemas(rule);
}

bool krc_field_decoder_has_versions(const struct krc_field_decoder *d, enum krc_record_field which)
{
    const struct krc_decode_rule *rule = which == KRC_RECORD_KEY ? &d->key : &d->value;
    return rule->row != NULL && rule->row->schema == KRC_SCHEMA_IN_REGISTRY;
}

bool krc_field_decoder_decodes(const struct krc_field_decoder *d, enum krc_record_field which,
                               struct krc_writer_schema *schema)
{
    if (d == NULL)
        return false;
    const struct krc_decode_rule *rule = which == KRC_RECORD_KEY ? &d->key : &d->value;
    if (rule->row == NULL || schema == NULL)
        return rule->row != NULL;
    schema->self = rule->row->schema == KRC_NO_SCHEMA ? (const void *)rule->setting : rule->schema;
    if (schema->self == NULL && rule->pool != NULL)
        schema->self = krc_message_like(rule->pool, NULL);
    if (schema->self == NULL && rule->row->format == KRC_SCHEMA_JSON)
        schema->self = &krc_any_json;
    schema->describe = rule->row->describe;
    schema->is_temporary = false;
    return true;
}

/* Such a frame looks like Confluent's, so the failure would otherwise blame the registry or the data. */
static void suggest_framing(const struct krc_decode_task *t, int rc)
{
    if (t->frame.may_be_apicurio && rc != KRC_E_NOMEM && rc != KRC_E_INTERRUPTED)
        krc_error_in(t->d.error, "the frame may be Apicurio's, which needs decode.frame");
}

static void explain(krc_error *error, const struct krc_decode_rule *rule,
                    const struct krc_topic_partition *place, const struct krc_record *record)
{
    krc_error_in(error, "%s-%d: cannot decode the %s at offset %lld", place->topic,
                 (int)place->partition, rule->name, (long long)record->offset);
}

static inline void end_task(struct krc_decode_task *t)
{
    if (t->frame.is_compressed)
        krc_buffer_free(&t->inflated);
    if (t->passing != NULL)
        krc_passing_schema_free(t->passing);
}

int krc_field_decoder_find_schema(struct krc_field_decoder *d, enum krc_record_field which,
                                  const struct krc_topic_partition *place,
                                  const struct krc_record *record, struct krc_writer_schema *schema,
                                  struct krc_schema_parts *parts, krc_error *error)
{
    const struct krc_decode_rule *rule = which == KRC_RECORD_KEY ? &d->key : &d->value;
    struct krc_bytes in = which == KRC_RECORD_KEY ? record->key : record->value;
    if (!finds_schemas(rule) || in.data == NULL)
        return 0;
    struct krc_decode_task t = {{krc_cursor(in.data, in.len), .error = error},
                                rule,
                                d,
                                record,
                                place->topic,
                                .frame.id = -1};
    *schema = (struct krc_writer_schema){rule->row->find(&t), .describe = rule->row->describe};
    if (t.passing != NULL && krc_decoding_ok(&t.d) && schema->self != &krc_any_json) {
        t.d.rc = krc_envelope_split(d->envelopes, schema->self, parts, error);
        schema->self = NULL;
    }
    end_task(&t);
    if (t.d.rc >= 0 || t.d.rc == KRC_E_CORRUPT)
        return krc_decoding_ok(&t.d);
    suggest_framing(&t, t.d.rc);
    explain(error, rule, place, record);
    return t.d.rc;
}

static int prepare_field(struct krc_field_decoder *d, const struct krc_decode_rule *rule,
                         const char *topic, const struct krc_record *record, krc_error *error)
{
    struct krc_bytes in = rule == &d->key ? record->key : record->value;
    if (!finds_schemas(rule) || in.data == NULL)
        return KRC_OK;
    struct krc_decode_task t = {{krc_cursor(in.data, in.len), .error = error},
                                rule,
                                d,
                                record,
                                topic,
                                .frame.id = -1,
                                .asking = KRC_ASK_AHEAD};
    (void)rule->row->find(&t);
    end_task(&t);
    return krc_lookup_is_retriable(t.d.rc) ? t.d.rc : KRC_OK;
}

int krc_field_decoder_prepare(struct krc_field_decoder *d, const char *topic,
                              const struct krc_record *record, krc_error *error)
{
    KRC_TRY(prepare_field(d, &d->key, topic, record, error));
    return prepare_field(d, &d->value, topic, record, error);
}

static bool has_subject(const struct krc_field_decoder *d, const struct krc_decode_rule *rule,
                        const struct krc_writer_schema *usual)
{
    if (rule->row == NULL || rule->row->schema != KRC_SCHEMA_IN_REGISTRY ||
        d->owner.config->decode_frame >= KRC_FRAMING_GLOBAL_8)
        return false;
    if (usual == NULL || rule->row->format != KRC_SCHEMA_JSON)
        return true;
    const struct krc_json_shape *shape = usual->self;
    return shape != &krc_any_json && !shape->is_of_envelope;
}

int krc_field_decoder_find_versions(struct krc_field_decoder *d, enum krc_record_field which,
                                    const char *topic, const struct krc_writer_schema *usual,
                                    struct krc_versions *versions, krc_error *error)
{
    const struct krc_decode_rule *rule = which == KRC_RECORD_KEY ? &d->key : &d->value;
    struct krc_types all = {0};
    struct krc_type type = {0};
    if (!has_subject(d, rule, usual))
        return KRC_OK;
    if (usual != NULL)
        usual->describe(usual->self, &all, &type);
    krc_arena_free(&all.arena);
    if (all.has_failed)
        return krc_fail_nomem(error, sizeof type);
    struct krc_schema_query query = {NULL, topic, which == KRC_RECORD_KEY,
                                     .format = rule->row->format};
    return krc_versions_list(versions, d->catalog, query,
                             type.kind == KRC_TYPE_RECORD ? type.record : NULL, error);
}

int krc_field_decoder_list_versions(struct krc_field_decoder *d, enum krc_record_field which,
                                    const char *topic, const struct krc_writer_schema *usual,
                                    struct krc_versions *versions, krc_error *error)
{
    int rc = krc_field_decoder_find_versions(d, which, topic, usual, versions, error);
    if (rc == 0 && usual != NULL &&
        has_subject(d, which == KRC_RECORD_KEY ? &d->key : &d->value, usual)) {
        krc_error_in(error,
                     "the columns of \"%s\" begin with the schemas of its first records, because "
                     "their other versions are not known",
                     topic);
        krc_field_decoder_note_once(d, KRC_NOTE_NO_VERSIONS, error->message);
    }
    return rc;
}

struct krc_writer_ids *krc_field_decoder_writer_ids(struct krc_field_decoder *d,
                                                    enum krc_record_field which,
                                                    int64_t *fingerprint)
{
    if (d == NULL)
        return NULL;
    struct krc_decode_rule *rule = which == KRC_RECORD_KEY ? &d->key : &d->value;
    if (fingerprint != NULL)
        *fingerprint = (int64_t)rule->fingerprint;
    return krc_rule_has_avro_file(rule) ? &rule->writer_ids : NULL;
}

/* ---- Records ------------------------------------------------------------------------------- */

/* If the data only says why it was withheld, the task fails for that reason. */
static inline bool is_withheld(struct krc_decode_task *t)
{
    const struct krc_bytes in = {t->d.in.p, krc_left(&t->d.in)};
    const size_t mark = strlen(KRC_WITHHELD_MARK);
    if (t->rule->drops == NULL || !krc_has_withheld_mark(in))
        return false;
    t->d.rc = krc_fail(t->d.error, KRC_E_CORRUPT, "%.*s", (int)(in.len - mark),
                       (const char *)in.data + mark);
    return true;
}

int krc_decode_field(struct krc_field_decoder *d, enum krc_record_field which,
                     const struct krc_topic_partition *place, const struct krc_record *record,
                     struct krc_visitor *visitor, struct krc_decoded_field *field, krc_error *error)
{
    struct krc_decode_rule *rule = which == KRC_RECORD_KEY ? &d->key : &d->value;
    struct krc_bytes in = which == KRC_RECORD_KEY ? record->key : record->value;
    field->outcome = KRC_NOT_DECODED;
    field->is_partial = field->drops_fields = field->has_other_writer = false;
    field->undeclared = NULL;
    field->plain = in;
    field->schema_id = -1;
    field->schema_guid = NULL;
    if (rule->row == NULL || in.data == NULL)
        return KRC_OK;
    krc_buffer_trim(&field->text, KEPT_BYTES);
    field->text.len = 0;
    struct krc_decode_task t = {
        {krc_cursor(in.data, in.len), visitor, krc_decoded_max(in.len), KRC_OK, error},
        rule,
        d,
        record,
        place->topic,
        .frame.id = -1};
    field->is_reported = is_withheld(&t);
    if (rule->drops == NULL)
        rule->row->decode(&t);
    else if (!field->is_reported)
        krc_rule_decode_kept(&t);
    int rc = krc_decoding_end(&t.d);
    field->is_text = rule->is_text;
    field->schema_id = t.frame.id;
    field->schema_guid = t.frame.kind != KRC_ID_FINGERPRINT ? t.frame.bytes : NULL;
    end_task(&t);
    field->is_partial = rc == KRC_OK && t.is_partial;
    field->drops_fields = rc == KRC_OK && t.drops_fields;
    field->has_other_writer = t.has_other_writer;
    field->outcome = rc == KRC_OK ? KRC_DECODED : KRC_UNDECODABLE;
    if (rc == KRC_OK)
        return KRC_OK;
    suggest_framing(&t, rc);
    if (rule->drops != NULL)
        field->plain = (struct krc_bytes){};
    if (rc == KRC_E_CORRUPT) {
        field->text.len = 0;
        return krc_buffer_append(&field->text, error->message, strlen(error->message), error);
    }
    explain(error, rule, place, record);
    return rc;
}

static int ignore_value(struct krc_visitor *visitor, const struct krc_value *value,
                        krc_error *error)
{
    (void)visitor, (void)value, (void)error;
    return KRC_OK;
}

bool krc_field_decoder_try(struct krc_field_decoder *d, enum krc_record_field which,
                           const char *topic, const struct krc_record *record)
{
    const struct krc_encoded_field field = {topic, record, which == KRC_RECORD_KEY};
    krc_error ignored;
    return krc_encoded_bytes(&field).data != NULL &&
           krc_field_decoder_visit(d, &field, &(struct krc_visitor){.visit = ignore_value},
                                   &ignored) >= 0;
}

bool krc_is_searched_decoded(const struct krc_field_decoder *d, enum krc_record_field which)
{
    return d != NULL && krc_rule_has_fields(which == KRC_RECORD_KEY ? &d->key : &d->value);
}

/* For reading a key or value without a visitor. */
static inline struct krc_decode_task begin_reading_field(struct krc_field_decoder *d,
                                                         enum krc_record_field which,
                                                         const struct krc_topic_partition *place,
                                                         const struct krc_record *record,
                                                         krc_error *error)
{
    struct krc_bytes in = which == KRC_RECORD_KEY ? record->key : record->value;
    return (struct krc_decode_task){
        {krc_cursor(in.data, in.len), NULL, krc_decoded_max(in.len), KRC_OK, error},
        which == KRC_RECORD_KEY ? &d->key : &d->value,
        d,
        record,
        place->topic,
        .frame.id = -1};
}

static inline int end_reading_field(struct krc_decode_task *t,
                                    const struct krc_topic_partition *place)
{
    int rc = krc_decoding_end(&t->d);
    end_task(t);
    if (rc < 0)
        suggest_framing(t, rc);
    if (rc < 0 && rc != KRC_E_CORRUPT)
        explain(t->d.error, t->rule, place, t->record);
    return rc;
}

int krc_search_field(struct krc_field_decoder *d, enum krc_record_field which,
                     const struct krc_topic_partition *place, const struct krc_record *record,
                     struct krc_field_search *search, krc_error *error)
{
    struct krc_decode_task t = begin_reading_field(d, which, place, record, error);
    if (!search->hides_dropped || !is_withheld(&t))
        krc_rule_search(&t, search);
    return end_reading_field(&t, place);
}

/* ---- Dropped fields ------------------------------------------------------------------------ */

bool krc_field_decoder_use_drops(struct krc_field_decoder *d, enum krc_record_field which,
                                 const struct krc_drop_paths *paths)
{
    struct krc_decode_rule *rule = which == KRC_RECORD_KEY ? &d->key : &d->value;
    rule->drops = paths;
    return krc_rule_has_named_fields(rule);
}

const struct krc_drop_paths *krc_field_decoder_drops(const struct krc_field_decoder *d,
                                                     enum krc_record_field which)
{
    return d != NULL ? (which == KRC_RECORD_KEY ? &d->key : &d->value)->drops : NULL;
}

bool krc_field_decoder_has_columns(const struct krc_field_decoder *d, enum krc_record_field which,
                                   bool *opens_envelopes)
{
    const struct krc_decode_type *row =
        d != NULL ? (which == KRC_RECORD_KEY ? &d->key : &d->value)->row : NULL;
    *opens_envelopes =
        row != NULL && row->schema == KRC_SCHEMA_IN_REGISTRY && row->format == KRC_SCHEMA_JSON;
    return row != NULL && row->schema != KRC_NO_SCHEMA;
}

int krc_drop_fields(struct krc_field_decoder *d, enum krc_record_field which,
                    const struct krc_topic_partition *place, const struct krc_record *record,
                    struct krc_dropping *dropping, krc_error *error)
{
    struct krc_decode_task t = begin_reading_field(d, which, place, record, error);
    krc_rule_drop(&t, dropping);
    return end_reading_field(&t, place);
}

/* ---- For krc_decoder ----------------------------------------------------------------------- */

bool krc_field_decoder_has_objects(const struct krc_field_decoder *d,
                                   const struct krc_encoded_field *field)
{
    return (field->is_key ? &d->key : &d->value)->has_objects;
}

size_t krc_field_decoder_text_max(const struct krc_field_decoder *d,
                                  const struct krc_encoded_field *field)
{
    const struct krc_decode_type *row = (field->is_key ? &d->key : &d->value)->row;
    return row->format == KRC_SCHEMA_PROTOBUF ? KRC_DECODED_MAX
                                              : krc_decoded_max(krc_encoded_bytes(field).len);
}

static struct krc_decode_task task_for(struct krc_field_decoder *d,
                                       const struct krc_encoded_field *field,
                                       enum krc_schema_asking asking, krc_error *error)
{
    struct krc_bytes in = krc_encoded_bytes(field);
    return (struct krc_decode_task){
        {krc_cursor(in.data, in.len), NULL, krc_decoded_max(in.len), KRC_OK, error},
        field->is_key ? &d->key : &d->value,
        d,
        field->record,
        field->topic,
        .frame.id = -1,
        .asking = asking};
}

int krc_field_decoder_visit(struct krc_field_decoder *d, const struct krc_encoded_field *field,
                            struct krc_visitor *visitor, krc_error *error)
{
    struct krc_decode_task t = task_for(d, field, KRC_ASK_NOBODY, error);
    t.d.visitor = visitor;
    t.rule->row->decode(&t);
    int rc = krc_decoding_end(&t.d);
    end_task(&t);
    if (rc < 0)
        suggest_framing(&t, rc);
    else if (t.is_partial)
        krc_field_decoder_note_once(
            d, KRC_NOTE_UNKNOWN_FIELDS,
            "some keys or values have fields that their schema lacks; those "
            "are not decoded");
    return rc;
}

int krc_field_decoder_fetch(struct krc_field_decoder *d, const struct krc_encoded_field *field,
                            krc_error *error)
{
    struct krc_decode_task t = task_for(d, field, KRC_ASK_AGAIN, error);
    if (finds_schemas(t.rule))
        (void)t.rule->row->find(&t);
    end_task(&t);
    if (t.d.rc < 0)
        suggest_framing(&t, t.d.rc);
    return t.d.rc;
}
