/*
 * Schemas, as libprotobuf has parsed them.
 */
#ifndef KRC_OUTPUT_DECODE_PROTOBUF_POOL_HH
#define KRC_OUTPUT_DECODE_PROTOBUF_POOL_HH

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <krc.h>

#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

extern "C" {
#include "output/decode/protobuf_module.h"
}

namespace pb = google::protobuf;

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
    const pb::Message *prototype;
    Form form;
    struct Field {
        const pb::FieldDescriptor *descriptor;
        std::string name; /* an extension's is in brackets */
        const krc_proto_message *message;
        /* the descriptor is slow to say these */
        pb::FieldDescriptor::Type type = descriptor->type();
        uint64_t number = static_cast<uint64_t>(descriptor->number());
        bool has_presence = descriptor->has_presence(), is_map = descriptor->is_map();
    };
    std::vector<Field> fields, by_number;
};

struct krc_proto_pool {
    void add(const std::string &name, const std::string &text);
    void load(const std::filesystem::path &path);
    const krc_proto_message *named(const std::string &name) const;
    const krc_proto_message *nested(const krc_proto_message *outer, int index) const;

    std::string definitions;

  private:
    const pb::FileDescriptor *build(pb::FileDescriptorProto file, int depth);
    void import(const std::string &name, int depth);
    krc_proto_message *learn(const pb::Descriptor *descriptor);
    void learn_fields(const pb::Descriptor *descriptor);
    void learn_file(const pb::FileDescriptor *file);
    void add_field(const pb::FieldDescriptor *field);

    pb::DescriptorPool descriptors{pb::DescriptorPool::generated_pool()};
    pb::DynamicMessageFactory factory{&descriptors};
    std::unordered_map<const pb::Descriptor *, krc_proto_message> messages;
    std::set<const pb::FileDescriptor *> learned;
    const pb::FileDescriptor *own = nullptr;
    std::map<std::string, pb::FileDescriptorProto> of_set;
    std::vector<std::filesystem::path> import_paths;
    std::string missing_imports;
};

/* text.cc.  Options that do not matter for decoding are dropped. */
pb::FileDescriptorProto parse_proto(const std::string &name, const std::string &text);

/* The files that registries do not store, because all clients know them; empty: another one. */
std::string builtin_proto(const std::string &name);

/* values.cc and types.cc, as in struct krc_protobuf_ops. */
bool visit_data(const krc_proto_message &message, krc_bytes data, krc_visitor *visitor);
void describe_message(const krc_proto_message *message, krc_nest_fn *nest, krc_types *types,
                      krc_type *type);

#endif
