/*
 * A shortcut past libprotobuf's parser.  Serializers write a message's fields once, in the order of their
 * numbers.  Such a message is visited straight from its bytes, because reflection is slow.  All others
 * go to libprotobuf, which knows how repeats merge, and what is invalid.
 */
#include <algorithm>
#include <array>
#include <numeric>
#include <utility>

#include "output/decode/protobuf/wire.hh"

namespace
{

bool is_plain(const krc_proto_message &type, Wire wire, const Walk &walk, bool has_defaults);

/* proto2 counts a value that its enum lacks as an unknown field. */
bool is_plain_field(const Field &field, const Wire &wire, const Walk &walk)
{
    const pb::FieldDescriptor *f = field.descriptor;
    if (field.is_closed)
        return wire.type() == Lite::WIRETYPE_VARINT &&
               f->enum_type()->FindValueByNumber(static_cast<int>(wire.bits)) != nullptr;
    if (wire.type() == field.wire_type)
        return !field.is_map || ((walk.is_for_consumer() || walk.is_for_json()) &&
                                 is_plain(*field.message, {wire.bytes}, walk, true));
    return wire.type() == Lite::WIRETYPE_LENGTH_DELIMITED && f->is_packable();
}

/* Canonical JSON leaves it out. */
bool is_default(const Field &field, const Wire &wire)
{
    if (field.is_repeated)
        return wire.type() != field.wire_type && wire.bytes.empty();
    bool has_32_bits = wire.type() == Lite::WIRETYPE_VARINT && !field.is_long;
    return !field.has_presence && (has_32_bits ? wire.bits & UINT32_MAX : wire.bits) == 0;
}

bool is_plain(const krc_proto_message &type, Wire wire, const Walk &walk, bool has_defaults)
{
    auto place = type.by_number.begin();
    for (uint64_t last = 0, oneofs = 0; !wire.rest.empty(); last = wire.number()) {
        if (!wire.next())
            return false;
        if ((place = seek(type, place, wire.number())) == type.by_number.end())
            return false;
        const Field *at = *place;
        if (at->number != wire.number() || !is_plain_field(*at, wire, walk) ||
            (!has_defaults && is_default(*at, wire)))
            return false;
        uint64_t bit = at->oneof != nullptr ? uint64_t{1} << at->oneof->index() % 64 : 0;
        if ((oneofs & bit) != 0 || (at->number == last && !at->is_repeated))
            return false;
        oneofs |= bit;
    }
    return true;
}

/* Returns the fields 1 and 2 of a plain message that has no others.  An absent one yields its default. */
std::array<Wire, 2> two_fields_of(Wire wire)
{
    std::array<Wire, 2> fields{};
    while (wire.next())
        fields[wire.number() == 2] = wire;
    return fields;
}

/* An entry of a map.  A key that is no string is sorted by its text. */
struct MapEntry {
    std::string_view bytes, string_key;
    std::string other_key;
    Wire value;

    std::string_view key() const
    {
        return other_key.empty() ? string_key : other_key;
    }
};

} // namespace

/* False: nothing was visited, because the time has no text. */
bool Walk::plain_timestamp(Wire wire) const
{
    const auto fields = two_fields_of(wire);
    const auto seconds = static_cast<int64_t>(fields[0].bits);
    const auto nanos = static_cast<int>(fields[1].bits);
    if (!is_typed())
        return timestamp_text(seconds, nanos);
    visit(timestamp_of(seconds, nanos));
    return true;
}

void Walk::plain_item(const Field &field, const Wire &wire, int depth)
{
    if (field.message != nullptr)
        encoded(*field.message, wire.bytes, depth + 1);
    else if (field.type == pb::FieldDescriptor::TYPE_ENUM)
        symbol(field.descriptor->enum_type(), static_cast<int>(wire.bits));
    else if (field.is_lax_string)
        lax_string(wire.bytes);
    else if (field.is_long)
        long_integer(scalar_of(field.type, wire));
    else
        visit(scalar_of(field.type, wire));
}

void Walk::plain_list(const Field &field, Wire &wire, int depth)
{
    visit(value_of(KRC_VALUE_LIST));
    for (; wire.number() == field.number; wire.next()) {
        if (wire.type() == field.wire_type) {
            plain_item(field, wire, depth);
            continue;
        }
        for (Wire packed{wire.bytes}; !packed.rest.empty(); plain_item(field, packed, depth))
            if (!packed.take_value(field.wire_type))
                throw Failure{"the data is not a valid " +
                              std::string(field.descriptor->full_name())};
    }
    visit(value_of(KRC_VALUE_END_LIST));
}

/* As in Walk::map, the keys are sorted, and the last entry of a key counts. */
void Walk::plain_map(const Field &field, Wire &wire, int depth)
{
    const krc_proto_message &type = *field.message;
    std::vector<MapEntry> entries;
    entries.reserve(8);
    for (; wire.number() == field.number; wire.next()) {
        const auto [key, value] = two_fields_of({wire.bytes});
        const krc_value scalar = scalar_of(type.fields[0].type, key);
        entries.push_back(
            {wire.bytes, key.bytes, scalar.type == KRC_VALUE_STRING ? "" : text_of(scalar), value});
    }
    std::vector<const MapEntry *> sorted(entries.size());
    std::iota(sorted.begin(), sorted.end(), entries.data());
    std::sort(sorted.begin(), sorted.end(), [](const MapEntry *a, const MapEntry *b) {
        const int order = a->key().compare(b->key());
        return order != 0 ? order < 0 : a < b;
    });
    for (size_t i = 1; i < sorted.size(); i++)
        if (sorted[i - 1]->key() == sorted[i]->key()) /* a replaced entry must be valid, too */
            parse_part(type, std::exchange(sorted[i - 1], nullptr)->bytes, depth + 1);
    visit(value_of(KRC_VALUE_MAP));
    for (const MapEntry *entry : sorted) {
        if (entry == nullptr)
            continue;
        visit(value_of(KRC_VALUE_FIELD, entry->key()));
        plain_item(type.fields[1], entry->value, depth);
    }
    visit(value_of(KRC_VALUE_END_MAP));
}

/* Without a present field, `wire` yields the default. */
void Walk::plain_field(const Field &field, Wire &wire, int depth)
{
    visit(value_of(KRC_VALUE_FIELD, field.name, field.index));
    if (field.is_map)
        return plain_map(field, wire, depth);
    if (field.is_repeated)
        return plain_list(field, wire, depth);
    plain_item(field, wire, depth);
    wire.next();
}

/* Fields with presence cost nothing if they are absent. */
void Walk::plain_record(const krc_proto_message &type, Wire wire, int depth)
{
    Place at = type.by_number.begin(), end = type.without_presence.end();
    Place defaulted = has_defaults() ? type.without_presence.begin() : end;
    spend(static_cast<size_t>(end - defaulted) * sizeof(int64_t));
    visit(value_of(KRC_VALUE_RECORD));
    if (!type.with_default.empty())
        declared_defaults(type, depth);
    for (wire.next(); wire.tag != 0 || defaulted != end;) {
        if (defaulted != end && (wire.tag == 0 || (*defaulted)->number < wire.number())) {
            Wire none{};
            plain_field(**defaulted++, none, depth);
            continue;
        }
        at = seek(type, at, wire.number());
        defaulted += defaulted != end && *defaulted == *at;
        plain_field(**at, wire, depth);
    }
    visit(value_of(KRC_VALUE_END_RECORD));
}

/* If the schema does not list the fields in the order of their numbers. */
void Walk::reordered_record(const krc_proto_message &type, Wire wire, int depth)
{
    const bool with_defaults = has_defaults();
    if (with_defaults)
        spend(type.fields.size() * sizeof(int32_t));
    std::vector<Wire> starts(type.fields.size());
    for (Place at = type.by_number.begin(); wire.next();) {
        at = seek(type, at, wire.number());
        if (Wire &start = starts[(*at)->index]; start.tag == 0)
            start = wire;
    }
    visit(value_of(KRC_VALUE_RECORD));
    declared_defaults(type, depth);
    for (const Field &each : type.fields)
        if (Wire &start = starts[each.index];
            start.tag != 0 || (with_defaults && !each.has_presence))
            plain_field(each, start, depth);
    visit(value_of(KRC_VALUE_END_RECORD));
}

/* A column of JSON, such as that of a recursive message, has its fields in the schema's order. */
bool Walk::has_shortcut(const krc_proto_message &type) const
{
    if (is_for_consumer() || is_for_json())
        return type.form < Form::DURATION || (type.form > Form::JSON && !gives_hints());
    if (is_typed())
        return type.form == Form::FIELDS || type.form == Form::TIMESTAMP;
    return type.form == Form::FIELDS && type.is_in_order;
}

void Walk::encoded(const krc_proto_message &type, std::string_view bytes, int depth)
{
    Wire wire{bytes};
    if (levels_left(depth) <= 0)
        check_whole();
    if (depth > DEPTH_MAX)
        return visit(value_of(KRC_VALUE_INVALID, "messages are nested too deep"));
    if (!has_shortcut(type) || !is_plain(type, wire, *this, has_defaults()))
        return message(parse_part(type, bytes, depth));
    if (type.form == Form::TIMESTAMP) {
        if (!plain_timestamp(wire))
            message(parse_part(type, bytes, depth));
    } else if (type.form == Form::WRAPPER) {
        plain_item(type.fields[0], two_fields_of(wire)[0], depth);
    } else if ((is_for_consumer() || is_for_json()) && !type.is_in_order) {
        reordered_record(type, wire, depth);
    } else {
        plain_record(type, wire, depth);
    }
}
