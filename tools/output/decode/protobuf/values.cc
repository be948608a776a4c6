/*
 * libprotobuf parses a message, and this passes its values to a visitor.  For JSON they are those of
 * Protobuf's canonical mapping.  For columns, numbers and times keep their types, and a field without
 * presence has its default.
 */
#include <google/protobuf/util/field_mask_util.h>
#include <google/protobuf/util/time_util.h>

#include <chrono>
#include <ctime>
#include <utility>

#include "base/utf8.h"
#include "output/decode/protobuf/walk.hh"

namespace
{

using pb::util::TimeUtil;

constexpr int64_t NANOS = 1'000'000'000;
enum { ANY_DEPTH = 10 /* what an Any counts, because it copies its bytes */ };

thread_local size_t bytes_left;

void *allocate_block(size_t size)
{
    spend(size);
    return ::operator new(size);
}

size_t memory_for(const Walk &walk)
{
    return 2 *
           (walk.is_for_consumer() ? size_t{KRC_DECODED_MAX} : krc_decoded_max(walk.whole.size()));
}

/* The value of a field of `n`, or the one at index `i` if that is not -1. */
#define GET(Type) (i < 0 ? n.r->Get##Type(n.data, f) : n.r->GetRepeated##Type(n.data, f, i))

krc_value number_of(const Node &n, const pb::FieldDescriptor *f, int i)
{
    switch (f->cpp_type()) {
    case pb::FieldDescriptor::CPPTYPE_BOOL:
        return value_of(KRC_VALUE_BOOLEAN, GET(Bool));
    case pb::FieldDescriptor::CPPTYPE_INT32:
        return value_of(KRC_VALUE_INTEGER, GET(Int32));
    case pb::FieldDescriptor::CPPTYPE_UINT32:
        return value_of(KRC_VALUE_INTEGER, GET(UInt32));
    case pb::FieldDescriptor::CPPTYPE_INT64:
        return value_of(KRC_VALUE_INTEGER, GET(Int64));
    case pb::FieldDescriptor::CPPTYPE_UINT64:
        return value_of(KRC_VALUE_UNSIGNED, static_cast<int64_t>(GET(UInt64)));
    case pb::FieldDescriptor::CPPTYPE_FLOAT:
        return real_of(KRC_VALUE_FLOAT, GET(Float));
    default:
        return real_of(KRC_VALUE_DOUBLE, GET(Double));
    }
}

bool is_utf8(std::string_view text)
{
    const auto *bytes = reinterpret_cast<const uint8_t *>(text.data());
    for (size_t i = 0, len = 0; i < text.size(); i += len)
        if ((len = bytes[i] < 0x80 ? 1 : krc_utf8_sequence(bytes + i, text.size() - i)) == 0)
            return false;
    return true;
}

/* ---- Well-known messages --------------------------------------------------------------------- */

std::string mask_text(const Node &n)
{
    pb::FieldMask mask;
    std::string text;
    n.require(mask.ParseFromString(n.data.SerializeAsString()) &&
              pb::util::FieldMaskUtil::ToJsonString(mask, &text));
    return text;
}

std::string duration_text(const Node &n)
{
    pb::Duration duration;
    int64_t seconds = n.seconds();
    int nanos = n.int32(1);
    n.require(seconds >= TimeUtil::kDurationMinSeconds &&
              seconds <= TimeUtil::kDurationMaxSeconds && nanos > -NANOS && nanos < NANOS &&
              (seconds == 0 || nanos == 0 || (seconds < 0) == (nanos < 0)));
    duration.set_seconds(seconds);
    duration.set_nanos(nanos);
    return TimeUtil::ToString(duration);
}

/* Writes the number over the zeros before `end`. */
void put_before(char *end, int64_t number)
{
    for (; number > 0; number /= 10)
        *--end = static_cast<char>('0' + number % 10);
}

krc_value date_of(const Node &n)
{
    std::tm date{};
    n.require(n.int32(0) >= 1 && n.int32(0) <= 9999 && n.int32(1) >= 1 && n.int32(1) <= 12);
    date.tm_year = n.int32(0) - 1900;
    date.tm_mon = n.int32(1) - 1;
    date.tm_mday = n.int32(2);
    time_t seconds = timegm(&date);
    n.require(seconds != -1 && date.tm_mday == n.int32(2));
    return value_of(KRC_VALUE_DATE, seconds / 86400);
}

krc_value time_of(const Node &n)
{
    const int64_t units[] = {24, 60, 60, NANOS};
    int64_t ticks = 0;
    for (int i = 0; i < 4; i++) {
        n.require(n.int32(i) >= 0 && n.int32(i) < units[i]);
        ticks = ticks * units[i] + n.int32(i);
    }
    return value_of(KRC_VALUE_TIME, ticks, 9);
}

/* For a date, a time or a decimal.  The bytes of a decimal are kept in `unscaled`. */
krc_value logical_value_of(const Node &n, std::string &unscaled)
{
    if (n.type.form != Form::DECIMAL)
        return n.type.form == Form::DATE ? date_of(n) : time_of(n);
    unscaled = n.has(n.at(0)) ? n.text(0) : std::string(1, '\0');
    n.require(!unscaled.empty() && unscaled.size() <= KRC_DECIMAL_BYTES_MAX &&
              n.int32(2) >= -KRC_DECIMAL_SCALE_MAX && n.int32(2) <= KRC_DECIMAL_SCALE_MAX);
    return value_of(KRC_VALUE_DECIMAL, unscaled, n.int32(2));
}

} // namespace

std::string text_of(const krc_value &integer)
{
    if (integer.type == KRC_VALUE_BOOLEAN)
        return integer.integer != 0 ? "true" : "false";
    return integer.type == KRC_VALUE_UNSIGNED
               ? std::to_string(static_cast<uint64_t>(integer.integer))
               : std::to_string(integer.integer);
}

/* Nanoseconds reach only from 1678 to 2261. */
krc_value timestamp_of(int64_t seconds, int nanos)
{
    int64_t ticks = 0;
    if (!__builtin_mul_overflow(seconds, NANOS, &ticks) &&
        !__builtin_add_overflow(ticks, nanos, &ticks))
        return value_of(KRC_VALUE_TIMESTAMP, ticks, 9);
    if (seconds < TimeUtil::kTimestampMinSeconds || seconds > TimeUtil::kTimestampMaxSeconds)
        return value_of(KRC_VALUE_INVALID, "a google.protobuf.Timestamp is out of range");
    return {
        KRC_VALUE_TIMESTAMP, 6, {.integer = seconds * 1'000'000 + nanos / 1000}, nanos % 1000 != 0};
}

void spend(size_t bytes)
{
    if (bytes > bytes_left)
        throw Failure{"the data has too many values for its size"};
    bytes_left -= bytes;
}

/* ---- The walk -------------------------------------------------------------------------------- */

pb::Message *Walk::new_message(const krc_proto_message &type)
{
    if (!arena) {
        pb::ArenaOptions options;
        options.initial_block = first_block.data();
        options.initial_block_size = first_block.size();
        options.block_alloc = allocate_block;
        options.block_dealloc = [](void *block, size_t) { ::operator delete(block); };
        arena.emplace(options);
    }
    return type.prototype().New(&*arena);
}

/* A required field may be missing, as in Google's library for Python. */
Node Walk::parse(const krc_proto_message &type, std::string_view bytes, int depth)
{
    pb::Message *data = new_message(type);
    if (!data->ParsePartialFromArray(bytes.data(), static_cast<int>(bytes.size())))
        throw Invalid{"the data is not a valid " + type.name};
    return {type, *data, depth};
}

/* For JSON, this throws what parsing the whole record throws. */
void Walk::check_whole()
{
    if (!is_for_json() || std::exchange(is_checked, true))
        return;
    const size_t left = std::exchange(bytes_left, memory_for(*this));
    Walk{visitor, root, whole, {}}.parse(root, whole, 0);
    bytes_left = left;
}

/* As parse, for what the shortcut leaves to libprotobuf, whose limit of depth counts from the top. */
Node Walk::parse_part(const krc_proto_message &type, std::string_view bytes, int depth)
{
    is_checked |= depth == 0;
    if (is_for_json() && !is_checked) {
        pb::io::CodedInputStream in(reinterpret_cast<const uint8_t *>(bytes.data()),
                                    static_cast<int>(bytes.size()));
        in.SetRecursionLimit(levels_left(depth));
        pb::Message *data = new_message(type);
        if (data->MergePartialFromCodedStream(&in) && in.ConsumedEntireMessage())
            return {type, *data, depth};
        check_whole();
    }
    return parse(type, bytes, depth);
}

void Walk::symbol(const pb::EnumDescriptor *type, int number) const
{
    if (type->full_name() == "google.protobuf.NullValue")
        return visit(value_of(KRC_VALUE_NULL));
    const pb::EnumValueDescriptor *known = type->FindValueByNumber(number);
    if (known == nullptr)
        return is_typed() ? visit(value_of(KRC_VALUE_STRING, std::to_string(number)))
                          : visit(value_of(KRC_VALUE_INTEGER, number));
    visitor->hints.string_kind = KRC_STRING_SYMBOL;
    visitor->hints.symbol_number = number;
    visit(value_of(KRC_VALUE_STRING, known->name()));
}

void Walk::long_integer(const krc_value &value) const
{
    return is_typed() || is_for_consumer() ? visit(value)
                                           : visit(value_of(KRC_VALUE_STRING, text_of(value)));
}

/* False: the time is out of range.  TimeUtil::ToString takes as long as all the rest of a usual message. */
bool Walk::timestamp_text(int64_t seconds, int nanos) const
{
    namespace chrono = std::chrono;
    if (seconds < TimeUtil::kTimestampMinSeconds || seconds > TimeUtil::kTimestampMaxSeconds ||
        nanos < 0 || nanos >= NANOS)
        return false;
    const chrono::sys_seconds moment{chrono::seconds{seconds}};
    const auto day = chrono::floor<chrono::days>(moment);
    const chrono::year_month_day date{day};
    const chrono::hh_mm_ss time{moment - day};
    char text[] = "0000-00-00T00:00:00.000000000Z";
    put_before(text + 4, static_cast<int>(date.year()));
    put_before(text + 7, static_cast<unsigned>(date.month()));
    put_before(text + 10, static_cast<unsigned>(date.day()));
    put_before(text + 13, time.hours().count());
    put_before(text + 16, time.minutes().count());
    put_before(text + 19, time.seconds().count());
    put_before(text + 29, nanos);
    size_t end = nanos == 0 ? 19 : nanos % 1'000'000 == 0 ? 23 : nanos % 1000 == 0 ? 26 : 29;
    text[end] = 'Z';
    visitor->hints.string_kind = KRC_STRING_TIME;
    visit(value_of(KRC_VALUE_STRING, std::string_view(text, end + 1)));
    return true;
}

/* A consumer gets this object for bytes that cannot be interpreted. */
void Walk::opaque(std::string_view bytes, const std::string *type_url) const
{
    begin_record(type_url);
    visit(value_of(KRC_VALUE_FIELD, "valueBase64"));
    visit(value_of(KRC_VALUE_BYTES, bytes));
    visit(value_of(KRC_VALUE_END_RECORD));
}

/* proto2 allows any bytes in a string. */
void Walk::lax_string(std::string_view bytes) const
{
    return is_for_consumer() && !is_utf8(bytes) ? opaque(bytes)
                                                : visit(value_of(KRC_VALUE_STRING, bytes));
}

void Walk::item(const Node &n, const Field &field, int i)
{
    const pb::FieldDescriptor *f = field.descriptor;
    std::string spare;
    switch (f->cpp_type()) {
    case pb::FieldDescriptor::CPPTYPE_MESSAGE:
        return message({*field.message, GET(Message), n.depth + 1});
    case pb::FieldDescriptor::CPPTYPE_ENUM:
        return symbol(f->enum_type(), GET(EnumValue));
    case pb::FieldDescriptor::CPPTYPE_STRING:
        if (field.is_lax_string)
            return lax_string(GET(String));
        return visit(value_of(f->type() == pb::FieldDescriptor::TYPE_BYTES ? KRC_VALUE_BYTES
                                                                           : KRC_VALUE_STRING,
                              i < 0 ? n.r->GetStringReference(n.data, f, &spare)
                                    : n.r->GetRepeatedStringReference(n.data, f, i, &spare)));
    case pb::FieldDescriptor::CPPTYPE_INT64:
    case pb::FieldDescriptor::CPPTYPE_UINT64:
        return long_integer(number_of(n, f, i));
    default:
        return visit(number_of(n, f, i));
    }
}

/* Sorted, so that the output does not depend on a hash table.  The last entry of a key counts. */
void Walk::map(const Node &n, const Field &field)
{
    std::map<std::string, const pb::Message *> entries;
    for (int i = 0, count = n.r->FieldSize(n.data, field.descriptor); i < count; i++) {
        Node entry{*field.message, n.r->GetRepeatedMessage(n.data, field.descriptor, i), n.depth};
        bool is_text = entry.at(0)->cpp_type() == pb::FieldDescriptor::CPPTYPE_STRING;
        if (entry.r->GetUnknownFields(entry.data).empty())
            entries[is_text ? entry.text(0) : text_of(number_of(entry, entry.at(0), -1))] =
                &entry.data;
        else
            has_unknown = true; /* such as a value that a closed enum lacks */
    }
    visit(value_of(KRC_VALUE_MAP));
    for (const auto &[key, entry] : entries) {
        visit(value_of(KRC_VALUE_FIELD, key));
        item({*field.message, *entry, n.depth}, field.message->fields[1], -1);
    }
    visit(value_of(KRC_VALUE_END_MAP));
}

void Walk::field(const Node &n, const Field &field)
{
    if (!field.descriptor->is_repeated())
        return item(n, field, -1);
    if (field.is_map)
        return map(n, field);
    visit(value_of(KRC_VALUE_LIST));
    for (int i = 0, count = n.r->FieldSize(n.data, field.descriptor); i < count; i++)
        item(n, field, i);
    visit(value_of(KRC_VALUE_END_LIST));
}

void Walk::begin_record(const std::string *type_url) const
{
    visit(value_of(KRC_VALUE_RECORD));
    if (type_url != nullptr) {
        visit(value_of(KRC_VALUE_FIELD, "@type"));
        visit(value_of(KRC_VALUE_STRING, *type_url));
    }
}

/* A field that the message has is visited again, and the last one counts. */
void Walk::declared_defaults(const krc_proto_message &type, int depth)
{
    if (!visitor->reads_hints)
        return;
    spend(type.with_default.size() * sizeof(int64_t));
    visitor->is_at_default = true;
    for (const Field *each : type.with_default) {
        visit(value_of(KRC_VALUE_FIELD, each->name, each->index));
        item({type, type.prototype(), depth}, *each, -1);
    }
    visitor->is_at_default = false;
}

/* Its fields are visited twice, so that paths find all of them, and its JSON is the canonical one. */
void Walk::logical_record(const Node &n)
{
    std::string unscaled;
    const krc_value meaning = logical_value_of(n, unscaled);
    visitor->hints.meaning = &meaning;
    visit(value_of(KRC_VALUE_RECORD));
    for (bool with_defaults : {true, false}) {
        visitor->is_at_default = with_defaults;
        for (const Field &each : n.type.fields)
            if (with_defaults || n.has(each.descriptor)) {
                visit(value_of(KRC_VALUE_FIELD, each.name, each.index));
                field(n, each);
            }
    }
    visit(value_of(KRC_VALUE_END_RECORD));
}

void Walk::record(const Node &n, bool with_defaults, const std::string *type_url)
{
    begin_record(type_url);
    declared_defaults(n.type, n.depth);
    if (type_url != nullptr && n.type.form >= Form::WRAPPER && n.type.form <= Form::JSON) {
        visit(value_of(KRC_VALUE_FIELD, "value"));
        message(n);
    } else {
        for (const Field &each : n.type.fields)
            if ((with_defaults && !each.has_presence) || n.has(each.descriptor)) {
                visit(value_of(KRC_VALUE_FIELD, each.name, each.index));
                field(n, each);
            }
    }
    visit(value_of(KRC_VALUE_END_RECORD));
}

void Walk::any(const Node &n)
{
    std::string url = n.text(0), bytes = n.text(1);
    if (url.empty() && bytes.empty())
        return record(n, false);
    const krc_proto_message *type = root.pool->named(url.substr(url.rfind('/') + 1));
    if (type == nullptr && is_for_consumer())
        return opaque(bytes, &url);
    if (type == nullptr)
        return visit(value_of(KRC_VALUE_INVALID,
                              "an Any holds \"" + url + "\", which the schema does not import"));
    Node inner = parse(*type, bytes, n.depth + ANY_DEPTH);
    has_unknown |= !inner.r->GetUnknownFields(inner.data).empty();
    record(inner, is_for_consumer(), &url);
}

void Walk::canonical(const Node &n)
{
    switch (n.type.form) {
    case Form::TIMESTAMP:
        return n.require(timestamp_text(n.seconds(), n.int32(1)));
    case Form::DURATION: {
        const std::string text = duration_text(n);
        visitor->hints.string_kind = KRC_STRING_SECONDS;
        return visit(value_of(KRC_VALUE_STRING, text));
    }
    case Form::MASK:
        return visit(value_of(KRC_VALUE_STRING, mask_text(n)));
    case Form::ANY:
        return any(n);
    case Form::WRAPPER:
    case Form::JSON: /* the only field, or the one that is set */
        for (const Field &each : n.type.fields)
            if (n.type.fields.size() == 1 || n.has(each.descriptor))
                return field(n, each);
        return visit(value_of(KRC_VALUE_NULL));
    default:
        return n.type.form >= Form::DATE && visitor->reads_hints ? logical_record(n)
                                                                 : record(n, is_for_consumer());
    }
}

void Walk::typed(const Node &n)
{
    switch (n.type.form) {
    case Form::WRAPPER:
        return field(n, n.type.fields[0]);
    case Form::TIMESTAMP:
        return visit(timestamp_of(n.seconds(), n.int32(1)));
    case Form::DATE:
    case Form::TIME:
    case Form::DECIMAL: {
        std::string unscaled;
        return visit(logical_value_of(n, unscaled));
    }
    default:
        return record(n, true);
    }
}

/* Google's deserializers do not look into a well-known message, so its record is sound. */
void Walk::uninterpreted(const Node &n)
{
    if (n.type.form != Form::ANY)
        return record(n, true);
    const std::string url = n.text(0);
    opaque(n.text(1), &url);
}

void Walk::message(const Node &n)
{
    if (n.depth > DEPTH_MAX)
        throw Failure{"messages are nested too deep"};
    has_unknown |= !n.r->GetUnknownFields(n.data).empty();
    try {
        return is_typed() ? typed(n) : canonical(n);
    } catch (const Invalid &invalid) {
        return is_for_consumer() ? uninterpreted(n)
                                 : visit(value_of(KRC_VALUE_INVALID, invalid.why));
    }
}

/* If the record as a whole is invalid, that is the reason, whichever part has failed first. */
void Walk::record_data()
{
    try {
        encoded(root, whole, 0);
    } catch (...) {
        check_whole();
        throw;
    }
}

bool visit_data(const krc_proto_message &message, krc_bytes data, krc_visitor *visitor)
{
    alignas(std::max_align_t) char first_block[8192];
    Walk walk{visitor, message, {reinterpret_cast<const char *>(data.data), data.len}, first_block};
    bytes_left = memory_for(walk);
    try {
        walk.record_data();
    } catch (const Invalid &invalid) {
        throw Failure{invalid.why};
    }
    return walk.has_unknown;
}
