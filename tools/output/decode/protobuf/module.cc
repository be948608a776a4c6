/*
 * The table for libkrc.  No exception leaves it, and libprotobuf 3.21 prints nothing meanwhile.
 */
#include <cstdio>

#include "output/decode/protobuf/pool.hh"

namespace
{

int fail(krc_error *error, int code, const char *why)
{
    snprintf(error->message, sizeof error->message, "%s", why);
    return code;
}

template <typename Work> int guarded(krc_error *error, Work work)
{
    [[maybe_unused]] Silence silence;
    try {
        return work();
    } catch (const Failure &failure) {
        return fail(error, failure.code, failure.why.c_str());
    } catch (const std::bad_alloc &) {
        return fail(error, KRC_E_NOMEM, "out of memory for Protobuf");
    } catch (const std::exception &other) {
        return fail(error, KRC_E_CORRUPT, other.what());
    }
}

int add(krc_proto_pool **pool, const krc_proto_pool *base, const char *name, const char *text,
        krc_error *error)
{
    return guarded(error,
                   [&] { return (*pool = new krc_proto_pool(base))->add(name, text), KRC_OK; });
}

int load(krc_proto_pool **pool, const char *path, krc_error *error)
{
    return guarded(error,
                   [&] { return (*pool = new krc_proto_pool(nullptr))->load(path), KRC_OK; });
}

void free_pool(krc_proto_pool *pool)
{
    delete pool;
}

krc_bytes definitions(const krc_proto_pool *pool)
{
    return {reinterpret_cast<const uint8_t *>(pool->definitions.data()), pool->definitions.size()};
}

const krc_proto_message *nested(const krc_proto_pool *pool, const krc_proto_message *outer,
                                int index)
{
    return pool->nested(outer, index);
}

const krc_proto_message *named(const krc_proto_pool *pool, const char *name)
{
    const krc_proto_message *message = nullptr;
    krc_error ignored;
    guarded(&ignored, [&] { return message = pool->named(name + (*name == '.')), KRC_OK; });
    return message;
}

const krc_proto_message *like(const krc_proto_pool *pool, const char *name)
{
    const krc_proto_message *message = nullptr;
    krc_error ignored;
    guarded(&ignored,
            [&] { return message = name ? pool->like(name) : pool->outermost(), KRC_OK; });
    return message;
}

int decode(const krc_proto_message *message, krc_bytes data, krc_visitor *visitor, krc_error *error)
{
    return guarded(error, [&] { return visit_data(*message, data, visitor); });
}

bool is_map_entry(const krc_proto_message *outer, int index)
{
    return outer != nullptr && index < outer->descriptor->nested_type_count() &&
           outer->descriptor->nested_type(index)->options().map_entry();
}

int drop(const krc_proto_message *message, krc_bytes data, krc_drop_cursor *cursor, uint8_t *out,
         krc_error *error)
{
    return guarded(error, [&] { return drop_fields(*message, data, cursor, out); });
}

} // namespace

extern KRC_API const krc_protobuf_ops table __asm__(KRC_PROTOBUF_SYMBOL);
const krc_protobuf_ops table = {add,  load,   free_pool,        definitions,  nested, named,
                                like, decode, describe_message, is_map_entry, drop};
