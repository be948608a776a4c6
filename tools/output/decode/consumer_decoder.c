/*
 * krc_decoder: decodes keys and values for an application.
 *
 * The command counts bad records and gives up after a failure of the registry.  An application decides
 * both for itself, so each failure is an error of one call, and none is remembered.
 */
#include "base/clock.h"
#include "output/decode/binding.h"
#include "output/decode/decoder.h"
#include "output/decode/json_printer.h"
#include "util/cleanup.h"

enum { JSON_KEPT_BYTES = 4 << 20 };

struct krc_decoder {
    krc_config *config;
    struct krc_field_decoder *fields;
    struct krc_interrupt interrupt; /* the application's; `config` has ends_fetch instead */
    int64_t fetch_deadline_ms;
    struct krc_buffer key_json, value_json;
};

/* ---- Schemas ------------------------------------------------------------------------------- */

static bool ends_fetch(void *arg)
{
    const krc_decoder *d = arg;
    return krc_is_interrupted(&d->interrupt) || krc_monotonic_ms() >= d->fetch_deadline_ms;
}

/* A member must return to its poll before the group drops it.  Half of the time is left for its work. */
static int64_t fetch_deadline_of(const krc_config *config)
{
    int64_t allowed_ms = config->max_poll_interval_ms;
    if (*krc_config_text(config, "group.id") == '\0')
        return INT64_MAX;
    if (config->heartbeat_thread != KRC_THREAD_YES)
        allowed_ms = krc_least(allowed_ms, config->session_timeout_ms);
    return krc_monotonic_ms() + allowed_ms / 2;
}

static int fetch_schema(krc_decoder *d, const struct krc_encoded_field *field, krc_error *error)
{
    d->fetch_deadline_ms = fetch_deadline_of(d->config);
    int rc = krc_field_decoder_fetch(d->fields, field, error);
    if (rc == KRC_E_INTERRUPTED && krc_monotonic_ms() >= d->fetch_deadline_ms)
        return krc_fail(error, KRC_E_TIMEOUT,
                        "the schema registry has not supplied the schema, and a longer wait could "
                        "cost a member its place in the group; poll, and try again");
    if (rc == KRC_E_IO)
        rc = error->code = KRC_E_TIMEOUT;
    return rc;
}

/* ---- The handle ---------------------------------------------------------------------------- */

static int open_decoder(krc_decoder *d, const krc_config *config, krc_error *error)
{
    if (d == NULL || (d->config = krc_config_copy(config)) == NULL)
        return krc_fail_nomem(error, sizeof *d);
    d->interrupt = config->interrupt;
    d->fetch_deadline_ms = INT64_MAX;
    d->config->interrupt = (struct krc_interrupt){ends_fetch, d};
    d->config->portable_columns = false; /* only columns need the schemas of JSON */
    struct krc_field_decoder_owner owner = krc_application_as_owner(d->config);
    KRC_TRY(krc_field_decoder_open(&d->fields, &owner, error));
    if (d->fields == NULL)
        return krc_fail(error, KRC_E_INVALID,
                        "there is nothing to decode: set decode.value or decode.key to a type such "
                        "as avro, json or string");
    return krc_field_decoder_use_store(d->fields, NULL, error);
}

int krc_decoder_new(krc_decoder **decoder, const krc_config *config, krc_error *error)
{
    krc_error why = {0};
    int rc = open_decoder(*decoder = calloc(1, sizeof **decoder), config, &why);
    if (rc < 0) {
        krc_decoder_free(*decoder);
        *decoder = NULL;
    }
    return krc_return(rc, &why, error);
}

void krc_decoder_free(krc_decoder *d)
{
    if (d == NULL)
        return;
    krc_field_decoder_close(d->fields);
    krc_config_free(d->config);
    krc_buffer_free(&d->key_json);
    krc_buffer_free(&d->value_json);
    free(d);
}

/* ---- JSON ---------------------------------------------------------------------------------- */

static size_t text_max_of(const krc_decoder *d, const struct krc_encoded_field *field)
{
    return krc_field_decoder_text_max(d->fields, field);
}

static int print_field(krc_decoder *d, const struct krc_encoded_field *field,
                       struct krc_buffer *out, krc_error *error)
{
    struct krc_json_printer printer = krc_json_printer_to(out, text_max_of(d, field));
    printer.visitor.dialect = KRC_DIALECT_CONSUMER;
    out->len = 0;
    return krc_field_decoder_visit(d->fields, field, &printer.visitor, error);
}

static int fetch_and_print(krc_decoder *d, const struct krc_encoded_field *field, const char **json,
                           krc_error *error)
{
    struct krc_buffer *out = field->is_key ? &d->key_json : &d->value_json;
    if (!krc_field_decoder_decodes(d->fields, field->is_key ? KRC_RECORD_KEY : KRC_RECORD_VALUE,
                                   NULL))
        return krc_fail(error, KRC_E_STATE, "its type is not known; set %s",
                        field->is_key ? "decode.key" : "decode.value");
    if (krc_encoded_bytes(field).data == NULL)
        return KRC_OK;
    krc_buffer_trim(out, JSON_KEPT_BYTES);
    int rc = print_field(d, field, out, error);
    if (rc == KRC_E_BUSY && (rc = fetch_schema(d, field, error)) >= 0)
        rc = print_field(d, field, out, error);
    KRC_TRY(rc);
    KRC_TRY(krc_buffer_append(out, "", 1, error));
    *json = (const char *)out->data;
    return KRC_OK;
}

static int decode_to_text(krc_decoder *d, const struct krc_encoded_field *field, int32_t partition,
                          const char **json, krc_error *error)
{
    krc_error why;
    *json = NULL;
    int rc = fetch_and_print(d, field, json, &why);
    if (rc < 0) {
        krc_error_in(&why, "%s-%d: cannot decode the %s at offset %lld", field->topic,
                     (int)partition, field->is_key ? "key" : "value",
                     (long long)field->record->offset);
        krc_error_at(&why, field->topic, partition, field->record->offset, -1);
    }
    return krc_return(rc, &why, error);
}

int krc_decode_key(krc_decoder *d, const struct krc_batch_info *info,
                   const struct krc_record *record, const char **json, krc_error *error)
{
    const struct krc_encoded_field field = {info->topic, record, .is_key = true};
    return decode_to_text(d, &field, info->partition, json, error);
}

int krc_decode_value(krc_decoder *d, const struct krc_batch_info *info,
                     const struct krc_record *record, const char **json, krc_error *error)
{
    const struct krc_encoded_field field = {info->topic, record, .is_key = false};
    return decode_to_text(d, &field, info->partition, json, error);
}

/* ---- Python -------------------------------------------------------------------------------- */

static int visit_for_binding(krc_decoder *d, const struct krc_encoded_field *field,
                             struct krc_visitor *visitor, krc_error *error)
{
    if (krc_field_decoder_has_objects(d->fields, field))
        return krc_field_decoder_visit(d->fields, field, visitor, error);
    KRC_AUTO(krc_buffer_free) struct krc_buffer json = {0};
    KRC_TRY(print_field(d, field, &json, error));
    return visitor->visit(
        visitor, &(struct krc_value){KRC_VALUE_JSON, .bytes = {json.data, json.len}}, error);
}

const void *krc_private_decoder_binding(void)
{
    static const struct krc_decoder_binding binding = {visit_for_binding, fetch_schema,
                                                       text_max_of,       krc_config_copy,
                                                       krc_date_of,       krc_put_scaled_decimal};
    return &binding;
}
