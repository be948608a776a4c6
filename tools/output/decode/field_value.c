/*
 * Gives a field's value the type of its unit, and prints it.
 */
#include "output/decode/field_value.h"

#include <stdlib.h>

#include "output/decode/json_printer.h"
#include "output/decode/json_tokens.h"
#include "output/decode/json_values.h"

struct krc_value krc_type_of_unit(const char *unit)
{
    static const struct {
        const char *prefix;
        enum krc_value_type type;
    } units[] = {{"timestamp_", KRC_VALUE_TIMESTAMP}, {"time_", KRC_VALUE_TIME}};
    for (size_t i = 0; i < sizeof units / sizeof *units; i++)
        if (krc_has_prefix(unit, units[i].prefix)) {
            char fraction = unit[strlen(units[i].prefix)]; /* of ms, us or ns */
            return (struct krc_value){units[i].type, .scale = fraction == 'm'   ? 3
                                                              : fraction == 'u' ? 6
                                                                                : 9};
        }
    if (!krc_has_prefix(unit, "scale_"))
        return (struct krc_value){.type = strcmp(unit, "date") == 0 ? KRC_VALUE_DATE
                                                                    : KRC_VALUE_INTEGER};
    int32_t scale = (int32_t)strtol(strrchr(unit, '_') + 1, NULL, 10);
    return (struct krc_value){KRC_VALUE_DECIMAL,
                              .scale = krc_has_prefix(unit, "scale_minus_") ? -scale : scale};
}

void krc_field_apply_unit(struct krc_field_value *field, const char *unit)
{
    const struct krc_value meant = krc_type_of_unit(unit), *value = &field->value;
    bool fits = meant.type == KRC_VALUE_DECIMAL
                    ? value->type == KRC_VALUE_BYTES && value->bytes.len > 0 &&
                          value->bytes.len <= KRC_DECIMAL_BYTES_MAX &&
                          abs(meant.scale) <= KRC_DECIMAL_SCALE_MAX
                    : value->type == KRC_VALUE_INTEGER && meant.type != KRC_VALUE_INTEGER;
    field->has_unit = !fits;
    if (!fits)
        return;
    field->stored = *value;
    field->shows_stored = true;
    field->value.type = meant.type;
    field->value.scale = meant.scale;
}

/* ---- Texts ----------------------------------------------------------------------------------- */

int krc_json_of_value(const struct krc_value *value, struct krc_buffer *scratch,
                      struct krc_bytes *text, krc_error *error)
{
    struct krc_json_printer printer = krc_json_printer_to(scratch, SIZE_MAX);
    scratch->len = 0;
    KRC_TRY(printer.visitor.visit(&printer.visitor, value, error));
    *text = (struct krc_bytes){scratch->data, scratch->len};
    return KRC_OK;
}

/* The printer's other strings, such as dates and base64, have no escapes. */
int krc_text_of_value(const struct krc_value *value, struct krc_buffer *scratch,
                      struct krc_bytes *text, krc_error *error)
{
    if (value->type == KRC_VALUE_STRING ||
        (value->type == KRC_VALUE_JSON && !krc_is_container(value))) {
        *text = value->bytes;
        return KRC_OK;
    }
    KRC_TRY(krc_json_of_value(value, scratch, text, error));
    if (*text->data == '"')
        *text = (struct krc_bytes){text->data + 1, text->len - 2};
    return KRC_OK;
}

static bool has_logical_type(const struct krc_json_shape *shape)
{
    for (size_t i = 0; i < shape->count; i++)
        if (has_logical_type(&shape->members[i]))
            return true;
    return krc_shape_is_logical(shape);
}

/* Appends a container with the logical types of its members.  Returns 1, or 0 if it has none, or does
 * not fit its shape. */
static int print_by_shape(const struct krc_field_value *field, struct krc_buffer *out,
                          krc_error *error)
{
    const struct krc_bytes json = field->value.bytes;
    const size_t before = out->len;
    if (field->shape == NULL || !has_logical_type(field->shape))
        return 0;
    struct krc_json_printer printer = krc_json_printer_to(out, before + krc_decoded_max(json.len));
    struct krc_decoding d = {krc_cursor(json.data, json.len), &printer.visitor, SIZE_MAX, KRC_OK,
                             error};
    bool fits = krc_decode_json(&d, field->shape) == KRC_JSON_NO_REST && d.rc >= 0;
    out->len = fits ? out->len : before;
    return d.rc < 0 && d.rc != KRC_E_CORRUPT ? d.rc : fits;
}

int krc_field_text(const struct krc_field_value *field, struct krc_buffer *scratch,
                   struct krc_bytes *text, krc_error *error)
{
    *text = (struct krc_bytes){0};
    if (field->state != KRC_FIELD_HAS_VALUE)
        return KRC_OK;
    scratch->len = 0;
    int is_printed = print_by_shape(field, scratch, error);
    KRC_TRY(is_printed);
    if (!is_printed)
        return krc_text_of_value(field->shows_stored ? &field->stored : &field->value, scratch,
                                 text, error);
    *text = (struct krc_bytes){scratch->data, scratch->len};
    return KRC_OK;
}

int krc_field_json(const struct krc_field_value *field, struct krc_buffer *out, krc_error *error)
{
    struct krc_json_printer printer = krc_json_printer_to(out, SIZE_MAX);
    if (field->state != KRC_FIELD_HAS_VALUE)
        return krc_buffer_append(out, "null", strlen("null"), error);
    int is_printed = print_by_shape(field, out, error);
    const struct krc_value *shown = field->shows_stored ? &field->stored : &field->value;
    return is_printed != 0           ? is_printed
           : krc_is_container(shown) ? krc_json_compact(out, shown->bytes, error)
                                     : printer.visitor.visit(&printer.visitor, shown, error);
}
