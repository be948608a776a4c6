/*
 * Recognises a file that was passed as a schema but is something else, such as a registry's
 * response.
 *
 * Only files that have failed to parse as a schema are examined, so a valid schema is never
 * misread.
 */
#include "output/decode/schema_file.h"

#include "base/bytes.h"

static const struct {
    const char *in_registry, *name, *advice;
} formats[] = {[KRC_SCHEMA_AVRO] = {"AVRO", "Avro schema", "it is an Avro schema: use avro:FILE"},
               [KRC_SCHEMA_PROTOBUF] = {"PROTOBUF", "Protobuf schema",
                                        "it is a Protobuf schema: use protobuf:FILE"},
               [KRC_SCHEMA_JSON] = {"JSON", "JSON Schema", "it is a JSON Schema: use json:FILE"}};

static bool has(const struct krc_json *object, const char *name)
{
    return krc_json_member(object, name) != NULL;
}

static const char *unless_wanted(enum krc_schema_format found, enum krc_schema_format wanted)
{
    return found != wanted ? formats[found].advice : NULL;
}

/* Confluent's registry leaves out the type of an Avro schema, and Apicurio's any type. */
static const char *fault_of_response(const struct krc_json *root, enum krc_schema_format wanted)
{
    const char *type = krc_json_text_of(root, "schemaType");
    if (krc_json_items(krc_json_member(root, "references")) != NULL)
        return "it is a registry's response, and its schema refers to other subjects, which the "
               "file lacks; decode with --registry instead";
    for (enum krc_schema_format f = KRC_SCHEMA_AVRO; type != NULL && f <= KRC_SCHEMA_JSON; f++)
        if (strcmp(type, formats[f].in_registry) == 0)
            return unless_wanted(f, wanted);
    return NULL;
}

static const char *fault_of_json(const struct krc_json *root, enum krc_schema_format wanted)
{
    const struct krc_json *first = krc_json_items(root);
    if (has(root, "error_code"))
        return "it is a registry's error message; check the subject and the version of the request";
    if (krc_json_is(first, KRC_JSON_NUMBER) || krc_json_text_of(first, "schema") != NULL)
        return "it is a registry's list; save one version, such as "
               "/subjects/SUBJECT/versions/latest";
    if (has(root, "schema") && has(root, "payload"))
        return "it is a record of Kafka Connect; such records have their own schemas, so decode "
               "them as json, with --portable for columns";
    if (has(root, "protocol"))
        return "it is an Avro protocol; put the type of the records into a file of its own";
    if (has(root, "$schema") || has(root, "properties"))
        return unless_wanted(KRC_SCHEMA_JSON, wanted);
    return has(root, "fields") && has(root, "name") ? unless_wanted(KRC_SCHEMA_AVRO, wanted) : NULL;
}

static const char *fault_of_text(const char *text, enum krc_schema_format wanted)
{
    if (krc_has_prefix(text, "Obj\1"))
        return "it is an Avro data file; save its schema, as avro-tools getschema prints it";
    if (krc_has_prefix(text, "HTTP/"))
        return "it begins with the head of an HTTP response; save only the body";
    text += strspn(text, " \t\r\n");
    if (*text == '<')
        return "it is HTML or XML, perhaps a page that a server has sent instead of the schema";
    if (*text == '{' || *text == '[' || strchr(text, '{') == NULL)
        return NULL;
    if (strstr(text, "message ") != NULL)
        return unless_wanted(KRC_SCHEMA_PROTOBUF, wanted);
    return strstr(text, "record ") != NULL && strchr(text, ';') != NULL
               ? "it is Avro IDL; convert it with avro-tools idl2schemata"
               : NULL;
}

/* Returns as krc_schema_file_unwrap, but 0 if nothing can be told. */
static int judge_file(const char *path, const char *text, const struct krc_json *root,
                      enum krc_schema_format format, struct krc_buffer *schema, krc_error *error)
{
    const char *inner =
        has(root, "schema") ? krc_json_text_of(root, "schema") : krc_json_text(root);
    bool is_wrapped = inner != NULL && (has(root, "schema") || strchr(inner, '{') != NULL);
    const char *fault = is_wrapped     ? fault_of_response(root, format)
                        : root != NULL ? fault_of_json(root, format)
                                       : fault_of_text(text, format);
    if (fault != NULL)
        return krc_fail(error, KRC_E_INVALID, "cannot use the %s %s: %s", formats[format].name,
                        path, fault);
    if (is_wrapped)
        KRC_TRY(krc_buffer_append(schema, inner, strlen(inner) + 1, error));
    return is_wrapped;
}

int krc_schema_file_unwrap(const char *path, enum krc_schema_format format,
                           struct krc_buffer *schema, krc_error *error)
{
    struct krc_buffer text = {0};
    struct krc_json *root = NULL;
    krc_error why;
    int rc = krc_read_text(path, &text, &why);
    if (rc >= 0)
        rc = krc_json_parse(&root, krc_bytes_of((const char *)text.data), &why);
    if (rc == KRC_E_NOMEM)
        rc = krc_return(rc, &why, error);
    else if (krc_buffer_append(&text, "", 1, NULL) >= 0)
        rc = judge_file(path, (const char *)text.data, root, format, schema, error);
    else
        rc = 0;
    krc_json_free(root);
    krc_buffer_free(&text);
    return rc != 0 ? rc : KRC_E_INVALID;
}
