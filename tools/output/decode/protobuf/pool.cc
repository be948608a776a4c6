/*
 * Finds the imports of files, and prepares all their messages, so that decoding takes no lock.
 */
#include "output/decode/protobuf/pool.hh"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <memory>

namespace
{

enum { FILE_BYTES_MAX = 16 << 20, IMPORT_DEPTH_MAX = 64 };

struct FirstBuildError : pb::DescriptorPool::ErrorCollector {
    std::string text;
    void KRC_RECORD_ERROR(ErrorText file, ErrorText element, const pb::Message *, ErrorLocation,
                          ErrorText message) override
    {
        if (text.empty())
            text.append(file).append(": ").append(element).append(": ").append(message);
    }
};

std::string read_file(const std::filesystem::path &path)
{
    std::unique_ptr<FILE, int (*)(FILE *)> file(fopen(path.c_str(), "re"), fclose);
    std::string bytes;
    char part[4096];
    for (size_t n = 0; file && (n = fread(part, 1, sizeof part, file.get())) > 0;)
        if (bytes.append(part, n).size() > FILE_BYTES_MAX)
            throw Failure{path.string() + " has more than 16 MiB"};
    if (!file || ferror(file.get()))
        throw Failure{"cannot read " + path.string() + ": " + strerror(errno), KRC_E_IO};
    if (bytes.rfind("\xff\xfe", 0) == 0 || bytes.rfind("\xfe\xff", 0) == 0)
        throw Failure{path.string() + " is in UTF-16; save it as UTF-8"};
    return bytes;
}

/* Confluent's deserializer counts only the messages that a registry's text spells out, and not those
 * that the parser has made for map<K, V>. */
void move_made_entries_last(pb::RepeatedPtrField<pb::DescriptorProto> &messages)
{
    std::stable_partition(messages.pointer_begin(), messages.pointer_end(),
                          [](const pb::DescriptorProto *m) { return !m->options().map_entry(); });
    for (pb::DescriptorProto &message : messages)
        move_made_entries_last(*message.mutable_nested_type());
}

/* A schema may define other messages by these names, so the fields are compared, too. */
Form form_of(const pb::Descriptor *message)
{
    static const std::map<std::string, Form> forms = {
        {"google.protobuf.Timestamp", Form::TIMESTAMP},
        {"google.protobuf.Duration", Form::DURATION},
        {"google.protobuf.FieldMask", Form::MASK},
        {"google.protobuf.Any", Form::ANY},
        {"google.protobuf.Struct", Form::JSON},
        {"google.protobuf.Value", Form::JSON},
        {"google.protobuf.ListValue", Form::JSON},
        {"google.type.Date int32 int32 int32", Form::DATE},
        {"google.type.TimeOfDay int32 int32 int32 int32", Form::TIME},
        {"confluent.type.Decimal bytes uint32 int32", Form::DECIMAL},
    };
    std::string signature(message->full_name());
    if (message->file()->pool() != pb::DescriptorPool::generated_pool())
        for (int i = 0; i < message->field_count(); i++)
            signature.append(message->field(i)->is_repeated() ? " repeated " : " ")
                .append(message->field(i)->type_name());
    else if (message->file()->name() == "google/protobuf/wrappers.proto")
        return Form::WRAPPER;
    auto found = forms.find(signature);
    return found != forms.end() && message->field_count() > 0 ? found->second : Form::FIELDS;
}

template <typename Part, typename Messages>
bool has_extensions(const Part &part, const Messages &all)
{
    for (const pb::DescriptorProto &message : all)
        if (has_extensions(message, message.nested_type()))
            return true;
    return !part.extension().empty();
}

/* Joins the ranges that no field lies between. */
void join_extension_ranges(pb::DescriptorProto &message)
{
    std::set<int> numbers;
    for (const pb::FieldDescriptorProto &field : message.field())
        numbers.insert(field.number());
    auto &ranges = *message.mutable_extension_range();
    std::sort(ranges.pointer_begin(), ranges.pointer_end(),
              [](const auto *a, const auto *b) { return a->start() < b->start(); });
    int kept = 0;
    for (int i = 1; i < ranges.size(); i++) {
        auto field = numbers.lower_bound(ranges[kept].end());
        if (field == numbers.end() || *field >= ranges[i].start())
            ranges[kept].set_end(std::max(ranges[kept].end(), ranges[i].end()));
        else
            ranges.SwapElements(++kept, i);
    }
    while (ranges.size() > kept + 1)
        ranges.RemoveLast();
}

/* libprotobuf compares each range of numbers with all others.  Decoding needs no reserved ones. */
template <typename Part>
void simplify_ranges(Part &part, pb::RepeatedPtrField<pb::DescriptorProto> &messages)
{
    for (pb::EnumDescriptorProto &symbols : *part.mutable_enum_type())
        symbols.clear_reserved_range();
    for (pb::DescriptorProto &message : messages) {
        message.clear_reserved_range();
        join_extension_ranges(message);
        simplify_ranges(message, *message.mutable_nested_type());
    }
}

void sort_fields(krc_proto_message &message)
{
    auto is_before = [](const auto *a, const auto *b) { return a->number < b->number; };
    message.by_number.clear();
    for (const auto &field : message.fields)
        message.by_number.push_back(&field);
    message.is_in_order =
        std::is_sorted(message.by_number.begin(), message.by_number.end(), is_before);
    std::sort(message.by_number.begin(), message.by_number.end(), is_before);
    message.without_presence = message.by_number;
    std::erase_if(message.without_presence, [](const auto *field) { return field->has_presence; });
    message.with_default = message.by_number;
    std::erase_if(message.with_default,
                  [](const auto *field) { return !field->descriptor->has_default_value(); });
}

} // namespace

/* ---- Messages -------------------------------------------------------------------------------- */

/* Most messages never need one.  The factory has a lock. */
const pb::Message &krc_proto_message::prototype() const
{
    if (made_prototype == nullptr)
        made_prototype = pool->factory.GetPrototype(descriptor);
    return *made_prototype;
}

const krc_proto_message *krc_proto_pool::find(const pb::Descriptor *descriptor) const
{
    auto found = messages.find(descriptor);
    return found != messages.end() ? &found->second : shared ? shared->find(descriptor) : nullptr;
}

bool krc_proto_pool::has_learned(const pb::FileDescriptor *file) const
{
    return learned.contains(file) || (shared != nullptr && shared->has_learned(file));
}

/* libprotobuf recurses along the fields of messages when it makes a prototype. */
krc_proto_message *krc_proto_pool::learn(const pb::Descriptor *descriptor)
{
    auto [at, is_new] = messages.try_emplace(descriptor);
    krc_proto_message &message = at->second;
    if (!is_new)
        return &message;
    check_message_count(++message_count);
    message.pool = this;
    message.descriptor = descriptor;
    message.name = descriptor->full_name();
    message.form = form_of(descriptor);
    return &message;
}

void krc_proto_pool::add_field(const pb::FieldDescriptor *field)
{
    const pb::Descriptor *type = field->message_type();
    const krc_proto_message *known = find(type);
    auto &fields = learn(field->containing_type())->fields;
    std::string name(field->is_extension() ? field->full_name() : field->name());
    fields.push_back({field, field->is_extension() ? "[" + name + "]" : name,
                      type != nullptr && known == nullptr ? learn(type) : known,
                      static_cast<int>(fields.size())});
}

void krc_proto_pool::learn_fields(const pb::Descriptor *descriptor)
{
    learn(descriptor);
    for (int i = 0; i < descriptor->field_count(); i++)
        add_field(descriptor->field(i));
    for (int i = 0; i < descriptor->nested_type_count(); i++)
        learn_fields(descriptor->nested_type(i));
    for (int i = 0; i < descriptor->extension_count(); i++)
        add_field(descriptor->extension(i));
}

void krc_proto_pool::learn_file(const pb::FileDescriptor *file)
{
    if (has_learned(file))
        return;
    learned.insert(file);
    for (int i = 0; i < file->dependency_count(); i++)
        learn_file(file->dependency(i));
    for (int i = 0; i < file->message_type_count(); i++)
        learn_fields(file->message_type(i));
    for (int i = 0; i < file->extension_count(); i++)
        add_field(file->extension(i));
    if (file->name() == "google/protobuf/any.proto") /* it may hold them without an import */
        for (const char *name :
             {"duration", "empty", "field_mask", "struct", "timestamp", "wrappers"})
            learn_file(
                descriptors.FindFileByName(std::string("google/protobuf/") + name + ".proto"));
    for (auto &[descriptor, message] : messages)
        if (message.by_number.size() < message.fields.size())
            sort_fields(message);
}

const krc_proto_message *krc_proto_pool::named(const std::string &name) const
{
    return find(descriptors.FindMessageTypeByName(name));
}

const krc_proto_message *krc_proto_pool::like(const std::string &name) const
{
    const krc_proto_message *same = named(name);
    return same ? same : find(own->FindMessageTypeByName(name.substr(name.rfind('.') + 1)));
}

const krc_proto_message *krc_proto_pool::outermost() const
{
    std::set<const krc_proto_message *> contained;
    for (const auto &[descriptor, message] : messages)
        for (const auto &field : message.fields)
            if (field.message != &message)
                contained.insert(field.message);
    for (int i = 0; i < own->message_type_count(); i++)
        if (!contained.contains(nested(nullptr, i)))
            return nested(nullptr, i);
    return nested(nullptr, 0);
}

const krc_proto_message *krc_proto_pool::nested(const krc_proto_message *outer, int index) const
{
    if (index >= (outer ? outer->descriptor->nested_type_count() : own->message_type_count()))
        return nullptr;
    const pb::Descriptor *found =
        outer ? outer->descriptor->nested_type(index) : own->message_type(index);
    return found->options().map_entry() ? nullptr : find(found);
}

/* ---- Files ----------------------------------------------------------------------------------- */

/* One that is not found counts as empty: it may only define options. */
void krc_proto_pool::import(const std::string &name, int depth)
{
    if (descriptors.FindFileByName(name) != nullptr)
        return;
    if (depth > IMPORT_DEPTH_MAX)
        throw Failure{name + " imports itself, or imports are nested too deep"};
    if (auto found = of_set.find(name); found != of_set.end()) {
        build(found->second, depth);
        return;
    }
    std::error_code ignored;
    auto in = std::find_if(import_paths.begin(), import_paths.end(), [&](const auto &directory) {
        return std::filesystem::is_regular_file(directory / name, ignored);
    });
    std::string text = in != import_paths.end() ? read_file(*in / name) : builtin_proto(name);
    if (text.empty())
        missing_imports += " The import \"" + name + "\" was not found.";
    build(parse_proto(name, text), depth);
}

const pb::FileDescriptor *krc_proto_pool::build(pb::FileDescriptorProto file, int depth)
{
    const pb::FileDescriptor *built = descriptors.FindFileByName(file.name());
    if (built == nullptr) {
        FirstBuildError error;
        check_message_count(static_cast<size_t>(file.message_type_size()));
        for (const std::string &name : file.dependency())
            import(name, depth + 1);
        pb::FileDescriptorProto simpler = file;
        simplify_ranges(simpler, *simpler.mutable_message_type());
        if ((built = descriptors.BuildFileCollectingErrors(simpler, &error)) == nullptr)
            throw Failure{error.text + missing_imports};
    }
    learn_file(built);
    file.clear_name();
    file.clear_source_code_info();
    definitions += file.SerializePartialAsString();
    return built;
}

/* Some clients register a file's descriptor, in base64. */
void krc_proto_pool::add(const std::string &name, const std::string &text)
{
    pb::FileDescriptorProto file;
    std::string bytes;
    if (!Base64Unescape(text, &bytes) || !file.ParseFromString(bytes)) {
        file = parse_proto(name, text);
        move_made_entries_last(*file.mutable_message_type());
    }
    file.set_name(name);
    if (has_extensions(file, file.message_type())) {
        shared = nullptr;
        message_count = 0;
        for (const krc_proto_pool *at = base; at != nullptr; at = at->base)
            learn_file(at->own);
    }
    own = build(file, 0);
}

/* An import names a path from a root, which is the file's directory or one above it. */
void krc_proto_pool::load(const std::filesystem::path &path)
{
    std::string bytes = read_file(path);
    pb::FileDescriptorSet set;
    for (auto at = std::filesystem::absolute(path).lexically_normal(); at.has_relative_path();)
        import_paths.push_back(at = at.parent_path());
    import_paths.emplace_back(".");
    if (!set.ParseFromString(bytes) || set.file().empty() || !set.file(0).has_name()) {
        own = build(parse_proto(path, bytes), 0);
    } else {
        for (const pb::FileDescriptorProto &file : set.file())
            of_set[file.name()] = file;
        for (const pb::FileDescriptorProto &file : set.file())
            own = build(file, 0);
    }
    if (messages.empty())
        throw Failure{"it has no message"};
}
