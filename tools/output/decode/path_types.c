/*
 * Follows paths through the types of schemas.
 */
#include "output/decode/path_types.h"

#include "output/decode/json_shape.h"
#include "util/cleanup.h"

int krc_describe_schema(struct krc_described *d, const struct krc_writer_schema *schema,
                        krc_error *error)
{
    *d = (struct krc_described){};
    if (schema->self == NULL)
        return KRC_OK;
    schema->describe(schema->self, &d->types, &d->root);
    d->is_of_envelope = schema->describe == krc_describe_json &&
                        ((const struct krc_json_shape *)schema->self)->is_of_envelope;
    return d->types.has_failed ? krc_fail_nomem(error, sizeof d->root) : KRC_OK;
}

void krc_described_free(struct krc_described *described)
{
    krc_arena_free(&described->types.arena);
}

struct path_walk {
    const struct krc_path *path;
    krc_path_type_fn *each;
    void *arg;
};

static void walk_path(const struct path_walk *w, const struct krc_type *type, int depth,
                      bool is_declared)
{
    const struct krc_path_step *step = depth < w->path->count ? &w->path->steps[depth] : NULL;
    const struct krc_type *member;
    if (type->kind == KRC_TYPE_JSON || (step == NULL && !krc_is_union(type))) {
        w->each(w->arg, type, is_declared && step == NULL);
    } else if (step != NULL &&
               type->kind == (step->index == KRC_STEP_MEMBER ? KRC_TYPE_MAP : KRC_TYPE_LIST)) {
        walk_path(w, type->first, depth + 1, is_declared && type->kind == KRC_TYPE_LIST);
    } else if (type->kind == KRC_TYPE_RECORD) {
        KRC_EACH_TYPE (member, type) {
            bool is_named =
                step != NULL && step->index == KRC_STEP_MEMBER &&
                (krc_bytes_are(step->name, member->name) ||
                 (member->is_branch && krc_bytes_are(step->name, krc_short_name(member->name))));
            if (is_named || member->is_branch)
                walk_path(w, member, depth + is_named, is_declared);
        }
    }
}

void krc_each_type_at(const struct krc_described *schema, const struct krc_path *path,
                      krc_path_type_fn *each, void *arg)
{
    const struct path_walk w = {path, each, arg};
    walk_path(&w, &schema->root, 0, true);
    if (schema->is_of_envelope && path->count > 0 && krc_bytes_are(path->steps->name, "payload"))
        walk_path(&w, &schema->root, 1, true);
}

int krc_each_known_schema(struct krc_field_decoder *decoder, enum krc_record_field which,
                          const char *topic, const struct krc_writer_schema *usual, bool needs_all,
                          krc_known_schema_fn *each, void *arg, krc_error *error)
{
    struct krc_writer_schema schema;
    if (!krc_field_decoder_decodes(decoder, which, &schema))
        return KRC_OK;
    if (krc_field_decoder_has_fixed_schema(decoder, which))
        return each(arg, which, &schema, error);
    KRC_AUTO(krc_described_free) struct krc_described named = {}; /* names a Protobuf message */
    KRC_TRY(krc_describe_schema(&named, usual, error));
    struct krc_versions versions = {};
    krc_error why = {};
    int rc = krc_field_decoder_find_versions(decoder, which, topic,
                                             usual->self != NULL ? usual : NULL, &versions, &why);
    KRC_AUTO_PTR(free) const void **list = versions.list;
    if (rc == 0 && needs_all && krc_is_failure_of_registry(why.code))
        rc = why.code;
    if (rc < 0)
        return krc_return(rc, &why, error);
    for (size_t i = versions.count; i-- > 0;) {
        schema = krc_version_at(&versions, i, named.root.record);
        if (schema.self != NULL && (rc = each(arg, which, &schema, error)) != 0)
            return rc;
    }
    return KRC_OK;
}
