/*
 * Lists the schema versions of a topic's subject.
 *
 * Records can be decoded without this list, so a registry that lacks or refuses it fails nothing.
 */
#include "output/decode/versions.h"

#include "base/strbuf.h"
#include "base/vec.h"
#include "output/decode/avro.h"
#include "output/decode/json_shape.h"
#include "output/decode/protobuf.h"
#include "util/cleanup.h"

enum { VERSIONS_MAX = 2000 }; /* the newest */

#define WITH_DELETED "?deleted=true" /* records may still use them */

struct subject_listing {
    struct krc_versions *versions;
    struct krc_catalog *catalog;
    struct krc_schema_query query;
    struct krc_strbuf subject; /* as in a URL */
    const char *options;
};

/* `version`: -1 for their list. */
static int get_of_subject(struct subject_listing *l, int64_t version, struct krc_json **response,
                          krc_error *error)
{
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf path = {.has_failed = l->subject.has_failed};
    *response = NULL;
    krc_build(&path, "/subjects/%s/versions", krc_built(&l->subject));
    if (version >= 0)
        krc_build(&path, "/%d", (int)version);
    krc_build(&path, "%s", l->options);
    KRC_TRY(krc_strbuf_check(&path, error));
    return krc_catalog_ask(l->catalog, krc_built(&path), version < 0, response, error);
}

/* One that cannot be parsed cannot decode any record either. */
static int add_version(struct subject_listing *l, int64_t version, krc_error *error)
{
    struct krc_versions *v = l->versions;
    struct krc_json *description;
    KRC_TRY(KRC_GROW(v->list, v->count, error));
    int rc = get_of_subject(l, version, &description, error);
    struct krc_schema_id frame = {KRC_ID_CONFLUENT,
                                  .id = krc_json_natural_of(description, "id", INT32_MAX)};
    struct krc_schema_query query = l->query;
    query.frame = &frame;
    if (rc > 0)
        rc = krc_catalog_parse(l->catalog, &query, description, &v->list[v->count], error);
    v->count += rc > 0;
    krc_json_free(description);
    return rc == KRC_E_CORRUPT || rc == KRC_E_NOT_FOUND ? KRC_OK : rc;
}

static int add_versions(struct subject_listing *l, const struct krc_json *array, krc_error *error)
{
    KRC_AUTO_PTR(free) int64_t *numbers = calloc(array->count + 1, sizeof *numbers);
    size_t count = 0;
    if (numbers == NULL)
        return krc_fail_nomem(error, array->count);
    for (const struct krc_json *item = array->first; item != NULL; item = item->next)
        if ((numbers[count] = krc_json_natural(item, INT32_MAX)) >= 0)
            count++;
    qsort(numbers, count, sizeof *numbers, krc_order_int64);
    for (size_t i = count > VERSIONS_MAX ? count - VERSIONS_MAX : 0; i < count; i++)
        KRC_TRY(add_version(l, numbers[i], error));
    return 1;
}

/* 0: there is no such subject. */
static int list_subject(struct subject_listing *l, const char *topic, const char *name,
                        krc_error *error)
{
    struct krc_json *array;
    if (topic != NULL) {
        krc_build_url(&l->subject, topic, "");
        krc_build(&l->subject, "-");
    }
    krc_build_url(&l->subject, name, "");
    l->options = WITH_DELETED;
    int rc = get_of_subject(l, -1, &array, error);
    if (rc == 0 || rc == KRC_E_REFUSED) {
        l->options = "";
        rc = get_of_subject(l, -1, &array, error);
    }
    if (rc > 0)
        rc = add_versions(l, array, error);
    krc_json_free(array);
    krc_strbuf_free(&l->subject);
    return rc;
}

int krc_versions_list(struct krc_versions *versions, struct krc_catalog *catalog,
                      struct krc_schema_query query, const char *record, krc_error *error)
{
    struct subject_listing l = {versions, catalog, .query = query};
    const char *suffix = query.is_key ? "key" : "value";
    bool has_name = record != NULL && *record != '.' && query.format != KRC_SCHEMA_JSON;
    versions->format = query.format;
    int rc = list_subject(&l, query.topic, suffix, error);
    if (rc == 0 && has_name && (rc = list_subject(&l, query.topic, record, error)) == 0)
        rc = list_subject(&l, NULL, record, error);
    if (rc == 0)
        (void)krc_fail(error, KRC_E_NOT_FOUND, "no registry lists the subject \"%s-%s\"",
                       query.topic, suffix);
    bool is_of_registry = rc == KRC_E_REFUSED || rc == KRC_E_IO || rc == KRC_E_TIMEOUT ||
                          rc == KRC_E_TOO_LARGE || rc == KRC_E_CORRUPT;
    return is_of_registry ? 0 : rc;
}

struct krc_writer_schema krc_version_at(const struct krc_versions *v, size_t index,
                                        const char *record)
{
    if (v->format == KRC_SCHEMA_PROTOBUF)
        return (struct krc_writer_schema){krc_message_like(v->list[index], record),
                                          .describe = krc_describe_protobuf};
    return (struct krc_writer_schema){v->list[index], .describe = v->format == KRC_SCHEMA_JSON
                                                                      ? krc_describe_json
                                                                      : krc_describe_avro};
}
