/*
 * Passes the values of one record's message to a visitor.
 */
#ifndef KRC_OUTPUT_DECODE_PROTOBUF_WALK_HH
#define KRC_OUTPUT_DECODE_PROTOBUF_WALK_HH

#include <optional>
#include <span>

#include "output/decode/protobuf/pool.hh"

using Field = krc_proto_message::Field;

inline krc_value value_of(krc_value_type type, int64_t integer = 0, int scale = 0)
{
    return {type, scale, {.integer = integer}, false};
}

inline krc_value value_of(krc_value_type type, std::string_view text, int scale = 0)
{
    return {type,
            scale,
            {.bytes = {reinterpret_cast<const uint8_t *>(text.data()), text.size()}},
            false};
}

inline krc_value real_of(krc_value_type type, double real)
{
    return {type, 0, {.real = real}, false};
}

/* Thrown for a message that has no value, before any part of it is visited. */
struct Invalid {
    std::string why;
};

enum { DEPTH_MAX = 100 };

/* How deep a message at this depth surely may nest.  libprotobuf also counts the entries of maps. */
inline int levels_left(int depth)
{
    return DEPTH_MAX - 2 * (depth + 1);
}

krc_value timestamp_of(int64_t seconds, int nanos);
std::string text_of(const krc_value &integer);

/* Counts memory against the record's limit: two bytes can stand for a thousand fields. */
void spend(size_t bytes);

/* A parsed message. */
struct Node {
    const krc_proto_message &type;
    const pb::Message &data;
    int depth;
    const pb::Reflection *r = data.GetReflection();

    const pb::FieldDescriptor *at(int i) const
    {
        return type.descriptor->field(i);
    }
    int int32(int i) const
    {
        return r->GetInt32(data, at(i));
    }
    int64_t seconds() const
    {
        return r->GetInt64(data, at(0));
    }
    std::string text(int i) const
    {
        return r->GetString(data, at(i));
    }

    bool has(const pb::FieldDescriptor *f) const
    {
        return f->is_repeated() ? r->FieldSize(data, f) > 0 : r->HasField(data, f);
    }

    void require(bool is_valid) const
    {
        if (!is_valid)
            throw Invalid{"a " + type.name + " is out of range"};
    }
};

struct Walk {
    krc_visitor *visitor;
    const krc_proto_message &root; /* the record's own message */
    std::string_view whole;        /* the record's bytes */
    std::span<char> first_block;
    std::optional<pb::Arena> arena = {}; /* made when it is needed */
    bool has_unknown = false;
    bool is_checked = false; /* libprotobuf has been given the whole record */

    bool is_typed() const
    {
        return visitor->is_typed != nullptr && visitor->is_typed(visitor);
    }
    bool is_for_consumer() const
    {
        return visitor->dialect == KRC_DIALECT_CONSUMER;
    }
    /* For the command's JSON, in which a record is valid only as a whole. */
    bool is_for_json() const
    {
        return visitor->is_typed == nullptr && !is_for_consumer();
    }
    bool has_defaults() const
    {
        return is_for_consumer() || is_typed();
    }
    bool gives_hints() const
    {
        return visitor->reads_hints && !is_typed();
    }
    void visit(const krc_value &value) const;
    Node parse(const krc_proto_message &type, std::string_view bytes, int depth);
    Node parse_part(const krc_proto_message &type, std::string_view bytes, int depth);
    pb::Message *new_message(const krc_proto_message &type);
    void record_data();
    void check_whole();
    void message(const Node &n);
    void typed(const Node &n);
    void canonical(const Node &n);
    void any(const Node &n);
    void opaque(std::string_view bytes, const std::string *type_url = nullptr) const;
    void lax_string(std::string_view bytes) const;
    bool timestamp_text(int64_t seconds, int nanos) const;
    void uninterpreted(const Node &n);
    void begin_record(const std::string *type_url) const;
    void declared_defaults(const krc_proto_message &type, int depth);
    void logical_record(const Node &n);
    void record(const Node &n, bool with_defaults, const std::string *type_url = nullptr);
    void field(const Node &n, const Field &field);
    void map(const Node &n, const Field &field);
    void item(const Node &n, const Field &field, int i);
    void long_integer(const krc_value &value) const;
    void symbol(const pb::EnumDescriptor *type, int number) const;

    /* wire.cc */
    void encoded(const krc_proto_message &type, std::string_view bytes, int depth);
    bool has_shortcut(const krc_proto_message &type) const;
    bool plain_timestamp(struct Wire wire) const;
    void plain_record(const krc_proto_message &type, struct Wire wire, int depth);
    void reordered_record(const krc_proto_message &type, struct Wire wire, int depth);
    void plain_field(const Field &field, struct Wire &wire, int depth);
    void plain_list(const Field &field, struct Wire &wire, int depth);
    void plain_map(const Field &field, struct Wire &wire, int depth);
    void plain_item(const Field &field, const struct Wire &wire, int depth);
};

inline void Walk::visit(const krc_value &value) const
{
    krc_error error;
    if (int rc = visitor->visit(visitor, &value, &error); rc < 0)
        throw Failure{error.message, rc};
}

#endif
