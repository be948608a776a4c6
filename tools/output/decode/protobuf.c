/*
 * Loads the Protobuf module, calls it, and turns its failures into errors.
 */
#include "output/decode/protobuf.h"

#include <dlfcn.h>
#include <libgen.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/base64.h"
#include "base/crc.h"
#include "base/library.h"
#include "base/vec.h"
#include "output/decode/dropping.h"
#include "output/decode/fingerprint.h"
#include "output/decode/reals.h"

#define MODULE_FILE "krc-protobuf.so"

static const struct krc_protobuf_ops *module;
static char module_path[4200]; /* "": it was not found */

#ifdef KRC_STATIC
static void find_module(void)
{
}
#else
static bool is_module_in(const char *directory, const char *below)
{
    snprintf(module_path, sizeof module_path, "%.4096s/%s" MODULE_FILE, directory, below);
    if (access(module_path, F_OK) != 0)
        module_path[0] = '\0';
    return module_path[0] != '\0';
}

static bool is_module_near(const char *file)
{
    char path[4096];
    const char *directory = realpath(file, path) != NULL ? dirname(path) : NULL;
    return directory != NULL && (is_module_in(directory, "") || is_module_in(directory, "krc/") ||
                                 is_module_in(directory, "../libexec/krc/"));
}

/* Near libkrc.so or the program, so that an installation works wherever it is.  For a program on
 * Linux, dladdr has only argv[0]. */
static void find_module(void)
{
    Dl_info self;
    bool has_path = dladdr(module_path, &self) != 0;
#ifndef __APPLE__
    has_path = has_path && strstr(self.dli_fname, "/libkrc") != NULL;
#endif
    if (!is_module_near(has_path ? self.dli_fname : "/proc/self/exe") &&
        !is_module_in("/usr/local", "libexec/krc/"))
        (void)is_module_in("/usr", "libexec/krc/");
}
#endif

int krc_protobuf_load(krc_error *error)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    static struct krc_library library = {.file = module_path,
                                         .purpose = "the module for Protobuf",
                                         .cure = "install libprotobuf, or install krc again",
                                         .names = KRC_PROTOBUF_SYMBOL "\0",
                                         .pointers = &module};
    pthread_once(&once, find_module);
    if (module_path[0] == '\0')
        return krc_fail(error, KRC_E_UNSUPPORTED,
                        "cannot decode Protobuf: " MODULE_FILE " is not installed; " KRC_BUILD_WITH(
                            "g++, libprotobuf-dev and libprotoc-dev"));
    return krc_library_load(&library, error);
}

static int pass_on(int rc, const krc_error *why, krc_error *error)
{
    return rc < 0 ? krc_fail(error, rc, "%s", why->message) : KRC_OK;
}

int krc_protobuf_add(struct krc_proto_pools *all, const struct krc_proto_pool **pool,
                     const char *name, const char *text, krc_error *error)
{
    enum { BYTES_PER_BYTE = 8 };
    const struct krc_proto_pool *base = *pool;
    struct krc_proto_pool *added = NULL;
    krc_error why;
    uint64_t key = krc_fingerprint(KRC_FINGERPRINT_EMPTY, &base, sizeof base);
    key = krc_fingerprint(krc_fingerprint(key, name, strlen(name) + 1), text, strlen(text));
    if ((*pool = krc_index_find(&all->by_content, key)) != NULL)
        return KRC_OK;
    KRC_TRY(KRC_GROW(all->list, all->count, error));
    int rc = pass_on(module->add(&added, base, name, text, &why), &why, error);
    if (rc < 0) {
        krc_protobuf_free(added);
        return rc;
    }
    all->bytes += BYTES_PER_BYTE * strlen(text);
    *pool = all->list[all->count++] = added;
    return krc_index_put(&all->by_content, key, added, error);
}

uint32_t krc_protobuf_checksum(const struct krc_proto_pool *pool)
{
    struct krc_bytes definitions = module->definitions(pool);
    return krc_crc32c(0, definitions.data, definitions.len);
}

void krc_protobuf_free_all(struct krc_proto_pools *all)
{
    while (all->count > 0)
        krc_protobuf_free(all->list[--all->count]);
    free(all->list);
    krc_index_free(&all->by_content);
}

void krc_protobuf_free(struct krc_proto_pool *pool)
{
    if (pool != NULL)
        module->free(pool);
}

int krc_protobuf_read(struct krc_proto_file *file, const char *path, const char *text,
                      const char *message, krc_error *error)
{
    krc_error why;
    int rc = text != NULL ? module->add(&file->pool, NULL, path, text, &why)
                          : module->load(&file->pool, path, &why);
    if (rc < 0)
        return krc_fail(error, rc == KRC_E_CORRUPT ? KRC_E_INVALID : rc,
                        "cannot use the Protobuf schema %s: %s", path, why.message);
    if (message != NULL && (file->message = module->named(file->pool, message)) == NULL)
        return krc_fail(error, KRC_E_INVALID,
                        "%s has no message \"%s\": use its full name, such as shop.Order", path,
                        message);
    file->checksum = krc_protobuf_checksum(file->pool);
    if (message != NULL)
        file->checksum = krc_crc32c(krc_crc32c(file->checksum, ":", 1), message, strlen(message));
    return KRC_OK;
}

int64_t krc_take_message_index(struct krc_decoding *d)
{
    int64_t number = krc_decoding_take_varlong(d);
    if (number < 0 || number > INT32_MAX)
        krc_decoding_refuse(d, "the message indexes are not valid");
    return number;
}

/* An index that leads to a map comes from a serializer that counts maps differently, so all records
 * of that type fail, however sound they are. */
static void refuse_index(struct krc_decoding *d, const struct krc_proto_message *outer, int index)
{
    krc_decoding_refuse(d, "the schema has no message at the record's message indexes");
    if (module->is_map_entry(outer, index))
        d->rc = krc_blame_schema(d->rc, d->error);
}

const struct krc_proto_message *krc_take_message(struct krc_decoding *d, struct krc_bytes header,
                                                 const struct krc_proto_pool *pool)
{
    const struct krc_proto_message *message = NULL;
    struct krc_cursor data = d->in;
    if (header.data != NULL)
        d->in = krc_cursor(header.data, header.len);
    int64_t count = krc_take_message_index(d);
    do {
        int index = count == 0 ? 0 : (int)krc_take_message_index(d);
        const struct krc_proto_message *outer = message;
        if (krc_decoding_ok(d) && (message = module->nested(pool, outer, index)) == NULL)
            refuse_index(d, outer, index);
    } while (krc_decoding_ok(d) && --count > 0);
    if (header.data != NULL && krc_decoding_ok(d))
        d->in = data;
    return message;
}

const struct krc_proto_message *krc_message_like(const struct krc_proto_pool *pool,
                                                 const char *name)
{
    return module->like(pool, name);
}

/* Converts a consumer's values to those that their JSON has, without printing and parsing it. */
struct json_converter {
    struct krc_visitor visitor, *next;
    struct krc_buffer base64;
};

static int convert_like_json(struct krc_visitor *visitor, const struct krc_value *value,
                             krc_error *error)
{
    struct json_converter *c = (struct json_converter *)visitor;
    if (value->type == KRC_VALUE_FLOAT || value->type == KRC_VALUE_DOUBLE) {
        const struct krc_value number =
            krc_real_as_printed(value->real, value->type == KRC_VALUE_FLOAT);
        return c->next->visit(c->next, &number, error);
    }
    if (value->type != KRC_VALUE_BYTES)
        return c->next->visit(c->next, value, error);
    size_t len = krc_base64_size(value->bytes.len);
    KRC_TRY(krc_buffer_reserve(&c->base64, len + 1, error));
    krc_base64_encode(c->base64.data, value->bytes);
    return c->next->visit(
        c->next, &(struct krc_value){KRC_VALUE_STRING, .bytes = {c->base64.data, len}}, error);
}

static int decode_for_python(const struct krc_proto_message *message, struct krc_bytes data,
                             struct krc_visitor *visitor, krc_error *error)
{
    struct json_converter c = {{convert_like_json, .dialect = KRC_DIALECT_CONSUMER},
                               .next = visitor};
    int rc = module->decode(message, data, &c.visitor, error);
    krc_buffer_free(&c.base64);
    return rc;
}

bool krc_decode_protobuf(struct krc_decoding *d, const struct krc_proto_message *message)
{
    krc_error why;
    if (!krc_decoding_ok(d))
        return false;
    int rc = (d->visitor->dialect == KRC_DIALECT_PYTHON ? decode_for_python : module->decode)(
        message, krc_decoding_take_rest(d), d->visitor, &why);
    d->rc = pass_on(rc, &why, d->error);
    return rc == 1;
}

void krc_drop_from_protobuf(struct krc_decoding *d, struct krc_dropping *x,
                            const struct krc_proto_message *message)
{
    const struct krc_bytes data = krc_decoding_take_rest(d);
    krc_error why;
    if (!krc_decoding_ok(d) ||
        (d->rc = krc_buffer_reserve(x->out, x->out->len + data.len + 1, d->error)) < 0)
        return;
    int len = module->drop(message, data, &x->cursor, x->out->data + x->out->len, &why);
    x->out->len += len > 0 ? (size_t)len : 0;
    d->rc = pass_on(len, &why, d->error);
}

void krc_describe_protobuf(const void *message, struct krc_types *types, struct krc_type *type)
{
    module->describe(message, krc_type_nest, types, type);
}
