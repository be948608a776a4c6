/*
 * The columns of a message; values.cc visits values of these types.
 */
#include "output/decode/protobuf/pool.hh"

namespace
{

using Field = krc_proto_message::Field;

krc_type_kind kind_of(const pb::FieldDescriptor *field)
{
    switch (field->cpp_type()) {
    case pb::FieldDescriptor::CPPTYPE_BOOL:
        return KRC_TYPE_BOOLEAN;
    case pb::FieldDescriptor::CPPTYPE_INT32:
        return KRC_TYPE_INT32;
    case pb::FieldDescriptor::CPPTYPE_UINT32:
        return KRC_TYPE_UINT32;
    case pb::FieldDescriptor::CPPTYPE_INT64:
        return KRC_TYPE_INT64;
    case pb::FieldDescriptor::CPPTYPE_UINT64:
        return KRC_TYPE_UINT64;
    case pb::FieldDescriptor::CPPTYPE_FLOAT:
        return KRC_TYPE_FLOAT;
    case pb::FieldDescriptor::CPPTYPE_DOUBLE:
        return KRC_TYPE_DOUBLE;
    default:
        return field->type() == pb::FieldDescriptor::TYPE_BYTES ? KRC_TYPE_BYTES : KRC_TYPE_STRING;
    }
}

krc_type_kind kind_of(const krc_proto_message &message)
{
    switch (message.form) {
    case Form::WRAPPER:
        return kind_of(message.fields[0].descriptor);
    case Form::TIMESTAMP:
        return KRC_TYPE_TIMESTAMP;
    case Form::DATE:
        return KRC_TYPE_DATE;
    case Form::TIME:
        return KRC_TYPE_TIME;
    case Form::DECIMAL: /* each value has its own scale */
        return KRC_TYPE_STRING;
    case Form::ANY:
    case Form::JSON:
        return KRC_TYPE_JSON;
    default:
        return KRC_TYPE_RECORD;
    }
}

/* An alias is never a field's text, so the symbol stands in for it. */
const char *symbol_at(const void *self, int index, int32_t *number)
{
    const auto *symbols = static_cast<const pb::EnumDescriptor *>(self);
    if (index >= symbols->value_count())
        return nullptr;
    *number = symbols->value(index)->number();
    return symbols->FindValueByNumber(*number)->name().data();
}

void describe_scalar(const Field &field, krc_type *type)
{
    type->kind = kind_of(field.descriptor);
    if (field.descriptor->enum_type() == nullptr)
        return;
    type->string_kind = KRC_STRING_SYMBOL;
    type->symbols = {field.descriptor->enum_type(), symbol_at, !field.is_closed};
}

/* A message, and those that it is part of. */
struct Nesting {
    krc_nest_fn *nest;
    krc_types *types;
    const krc_proto_message &message;
    const Nesting *outer;

    void describe(krc_type *type, int depth) const
    {
        size_t count = message.fields.size();
        type->kind = kind_of(message);
        type->record = message.name.c_str();
        type->scale = type->kind == KRC_TYPE_TIMESTAMP || type->kind == KRC_TYPE_TIME ? 9 : 0;
        if (type->kind != KRC_TYPE_RECORD)
            return;
        if (count == 0)
            type->json_fallback_reason = KRC_NO_FIELDS;
        for (const Nesting *at = outer; at != nullptr; at = at->outer)
            if (&at->message == &message)
                count = 0; /* it is recursive */
        krc_type *member = nest(types, type, KRC_TYPE_RECORD, count, depth);
        for (const Field *field = message.fields.data(); member != nullptr; member = member->next)
            describe_field(*field++, member, depth + 1);
    }

    void describe_field(const Field &field, krc_type *type, int depth) const
    {
        bool is_map = field.descriptor->is_map();
        const Field &item = is_map ? field.message->fields[1] : field;
        type->name = field.name.c_str();
        type->number = static_cast<int32_t>(field.number);
        if (field.descriptor->is_repeated())
            type = nest(types, type, is_map ? KRC_TYPE_MAP : KRC_TYPE_LIST, 1, depth++);
        if (type != nullptr && item.message != nullptr)
            Nesting{nest, types, *item.message, this}.describe(type, depth);
        else if (type != nullptr)
            describe_scalar(item, type);
    }
};

} // namespace

void describe_message(const krc_proto_message *message, krc_nest_fn *nest, krc_types *types,
                      krc_type *type)
{
    Nesting{nest, types, *message, nullptr}.describe(type, 0);
}
