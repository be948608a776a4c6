/*
 * Schemas, as libprotobuf has parsed them.
 */
#ifndef KRC_OUTPUT_DECODE_PROTOBUF_POOL_HH
#define KRC_OUTPUT_DECODE_PROTOBUF_POOL_HH

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/wire_format.h>
#include <krc.h>

#include <atomic>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

extern "C" {
#include "output/decode/protobuf_module.h"
}

#include "output/decode/protobuf/library.hh"

/* Thrown; module.cc catches it. */
struct Failure {
    std::string why;
    int code = KRC_E_CORRUPT;
};

/* Messages that are not shown as their fields, in JSON or in columns. */
enum class Form { FIELDS, WRAPPER, TIMESTAMP, DURATION, MASK, ANY, JSON, DATE, TIME, DECIMAL };

struct krc_proto_message {
    const krc_proto_pool *pool;
    const pb::Descriptor *descriptor;
    std::string name;
    Form form;
    struct Field {
        const pb::FieldDescriptor *descriptor;
        std::string name; /* an extension's is in brackets */
        const krc_proto_message *message;
        int index; /* in `fields` */
        /* the descriptor is slow to say these */
        pb::FieldDescriptor::Type type = descriptor->type();
        uint64_t number = static_cast<uint64_t>(descriptor->number());
        bool has_presence = descriptor->has_presence(), is_map = descriptor->is_map();
        bool is_long = descriptor->cpp_type() == pb::FieldDescriptor::CPPTYPE_INT64 ||
                       descriptor->cpp_type() == pb::FieldDescriptor::CPPTYPE_UINT64;
        bool is_repeated = descriptor->is_repeated();
        int wire_type = pb::internal::WireFormat::WireTypeForFieldType(type);
        const pb::OneofDescriptor *oneof = descriptor->real_containing_oneof();
        bool is_closed = has_closed_enum(descriptor);
        bool is_lax_string = type == pb::FieldDescriptor::TYPE_STRING && !requires_utf8(descriptor);
    };
    std::vector<Field> fields;
    std::vector<const Field *> by_number, without_presence; /* both sorted */
    std::vector<const Field *> with_default;                /* that the schema declares */
    bool is_in_order;                                       /* `fields` is sorted, too */

    const pb::Message &prototype() const;
    mutable std::atomic<const pb::Message *> made_prototype;
};

struct krc_proto_pool {
    explicit krc_proto_pool(const krc_proto_pool *base) : base(base)
    {
    }
    void add(const std::string &name, const std::string &text);
    void load(const std::filesystem::path &path);
    const krc_proto_message *named(const std::string &name) const;
    const krc_proto_message *nested(const krc_proto_message *outer, int index) const;
    const krc_proto_message *like(const std::string &name) const;
    const krc_proto_message *outermost() const;

    std::string definitions;

  private:
    friend krc_proto_message;
    const krc_proto_message *find(const pb::Descriptor *descriptor) const;
    bool has_learned(const pb::FileDescriptor *file) const;
    const pb::FileDescriptor *build(pb::FileDescriptorProto file, int depth);
    void import(const std::string &name, int depth);
    krc_proto_message *learn(const pb::Descriptor *descriptor);
    void learn_fields(const pb::Descriptor *descriptor);
    void learn_file(const pb::FileDescriptor *file);
    void add_field(const pb::FieldDescriptor *field);

    const krc_proto_pool *base;
    const krc_proto_pool *shared = base; /* whose messages it uses, unless it may extend them */
    size_t message_count = base ? base->message_count : 0;
    pb::DescriptorPool descriptors{base ? &base->descriptors
                                        : pb::DescriptorPool::generated_pool()};
    mutable pb::DynamicMessageFactory factory{&descriptors};
    std::unordered_map<const pb::Descriptor *, krc_proto_message> messages;
    std::set<const pb::FileDescriptor *> learned;
    const pb::FileDescriptor *own = nullptr;
    std::map<std::string, pb::FileDescriptorProto> of_set;
    std::vector<std::filesystem::path> import_paths;
    std::string missing_imports;
};

inline void check_message_count(size_t count)
{
    if (count > 2000)
        throw Failure{"it has more than 2000 messages"};
}

/* text.cc.  Options that do not matter for decoding are dropped. */
pb::FileDescriptorProto parse_proto(const std::string &name, const std::string &text);

/* The files that registries do not store, because all clients know them; empty: another one. */
std::string builtin_proto(const std::string &name);

/* values.cc, types.cc and dropping.cc, as in struct krc_protobuf_ops. */
bool visit_data(const krc_proto_message &message, krc_bytes data, krc_visitor *visitor);
void describe_message(const krc_proto_message *message, krc_nest_fn *nest, krc_types *types,
                      krc_type *type);
int drop_fields(const krc_proto_message &message, krc_bytes data, krc_drop_cursor *cursor,
                uint8_t *out);

#endif
