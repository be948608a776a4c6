/*
 * Copies a message without its dropped fields.  It opens only the messages that paths lead into.
 *
 * The names are those of the JSON form.  So a Struct's own fields and a map's entries have no names,
 * their keys do, and an Any has the fields of the message in it.
 */
#include "output/decode/protobuf/wire.hh"

namespace
{

struct Dropping {
    const krc_proto_message &root;
    krc_drop_cursor *cursor;
    char *out;
    int depth = 0;

    void require(bool is_valid) const
    {
        if (!is_valid)
            throw Failure{"the data is not a valid " + root.name};
    }

    void put(std::string_view bytes)
    {
        out = std::copy(bytes.begin(), bytes.end(), out);
    }

    uint64_t enter(uint64_t set, std::string_view name) const
    {
        return krc_drop_enter(cursor, set, value_of(KRC_VALUE_FIELD, name).bytes);
    }

    /* Takes the next field, and returns its tag's bytes.  The `bytes` of a group are its fields. */
    std::string_view take_field(Wire &wire) const
    {
        const std::string_view start = wire.rest;
        require(wire.take_varint(wire.tag, 5) && wire.number() != 0);
        const std::string_view tag = start.substr(0, start.size() - wire.rest.size());
        if (wire.type() != Lite::WIRETYPE_START_GROUP) {
            require(wire.take_value(wire.type()));
            return tag;
        }
        pb::io::CodedInputStream in(reinterpret_cast<const uint8_t *>(wire.rest.data()),
                                    static_cast<int>(wire.rest.size()));
        require(Lite::SkipField(&in, static_cast<uint32_t>(wire.tag)) &&
                wire.take_bytes(static_cast<uint64_t>(in.CurrentPosition())));
        wire.bytes.remove_suffix(pb::io::CodedOutputStream::VarintSize64(wire.tag));
        return tag;
    }

    /* Returns the last field with the number 1, which is the key of an entry, or the type of an Any. */
    Wire first_field_of(std::string_view bytes) const
    {
        Wire first{}, wire{bytes};
        while (!wire.rest.empty())
            if (take_field(wire); wire.number() == 1)
                first = wire;
        return first;
    }

    /* Writes the value of a field that contains a message.  Its new length needs at most as many bytes. */
    void nested(const krc_proto_message &type, const Wire &wire, uint64_t set)
    {
        using Out = pb::io::CodedOutputStream;
        if (wire.type() == Lite::WIRETYPE_START_GROUP) {
            message(type, wire.bytes, set);
            return put({wire.bytes.end(), wire.rest.begin()});
        }
        char *length = out, *start = out += Out::VarintSize64(wire.bytes.size());
        message(type, wire.bytes, set);
        const std::string_view written{start, out};
        out = reinterpret_cast<char *>(
            Out::WriteVarint64ToArray(written.size(), reinterpret_cast<uint8_t *>(length)));
        out = static_cast<char *>(memmove(out, written.data(), written.size())) + written.size();
    }

    /* If the message does not declare the next name of a path, any unknown field may be that one.  Its tag
     * stays, so that the decoder still reports it. */
    bool may_be_unknown(const krc_proto_message &type, uint64_t set) const
    {
        for (const Field &each : type.fields) {
            const uint64_t entered = enter(set, each.name);
            krc_drop_leave(cursor, entered);
            set &= ~entered;
        }
        return set != 0;
    }

    void put_empty(const Wire &wire)
    {
        const bool is_fixed =
            wire.type() == Lite::WIRETYPE_FIXED32 || wire.type() == Lite::WIRETYPE_FIXED64;
        if (wire.type() == Lite::WIRETYPE_START_GROUP)
            put({wire.bytes.end(), wire.rest.begin()});
        else
            out = std::fill_n(out, is_fixed ? wire.bytes.size() : 1, 0);
    }

    void entry(const Field &map, std::string_view tag, const Wire &wire, uint64_t set)
    {
        const krc_value key = scalar_of(map.message->fields[0].type, first_field_of(wire.bytes));
        const uint64_t entered = key.type == KRC_VALUE_STRING
                                     ? krc_drop_enter(cursor, set, key.bytes)
                                     : enter(set, text_of(key));
        if (krc_drop_ending(cursor, entered) == 0) {
            put(tag);
            nested(*map.message, wire, entered);
        }
        krc_drop_leave(cursor, entered);
    }

    void contents_of_any(std::string_view any, std::string_view tag, const Wire &wire, uint64_t set)
    {
        const std::string_view url = first_field_of(any).bytes;
        const krc_proto_message *type =
            root.pool->named(std::string(url.substr(url.rfind('/') + 1)));
        if (type == nullptr)
            throw Failure{"an Any holds a type that the schema does not import"};
        const bool has_value = type->form >= Form::WRAPPER && type->form <= Form::JSON;
        const uint64_t entered = has_value ? enter(set, "value") : 0;
        if (krc_drop_ending(cursor, entered) == 0) {
            put(tag);
            nested(*type, wire, set);
        }
        krc_drop_leave(cursor, entered);
    }

    /* `set` has the paths that continue in the field. */
    void field(const Field &f, std::string_view tag, const Wire &wire, uint64_t set)
    {
        if (set == 0 || f.message == nullptr)
            return put({tag.begin(), wire.rest.begin()});
        require(wire.type() == f.wire_type);
        if (f.is_map)
            return entry(f, tag, wire, set);
        put(tag);
        nested(*f.message, wire, set);
    }

    void message(const krc_proto_message &type, std::string_view bytes, uint64_t set)
    {
        if (set == 0)
            return put(bytes);
        if (++depth > 2 * DEPTH_MAX)
            throw Failure{"messages are nested too deep"};
        const bool has_names = type.form != Form::JSON && !type.descriptor->options().map_entry();
        std::optional<bool> empties_unknown;
        auto place = type.by_number.begin();
        uint64_t last = 0;
        for (Wire wire{bytes}; !wire.rest.empty(); last = wire.number()) {
            const std::string_view tag = take_field(wire);
            place =
                seek(type, wire.number() < last ? type.by_number.begin() : place, wire.number());
            if (place == type.by_number.end() || (*place)->number != wire.number()) {
                empties_unknown = empties_unknown ? *empties_unknown : may_be_unknown(type, set);
                put(*empties_unknown ? tag : std::string_view{tag.begin(), wire.rest.begin()});
                if (*empties_unknown)
                    put_empty(wire);
            } else if (type.form == Form::ANY && wire.number() == 2) {
                require(wire.type() == Lite::WIRETYPE_LENGTH_DELIMITED);
                contents_of_any(bytes, tag, wire, set);
            } else {
                const uint64_t entered = has_names ? enter(set, (*place)->name) : 0;
                if (krc_drop_ending(cursor, entered) == 0)
                    field(**place, tag, wire, has_names ? entered : set);
                krc_drop_leave(cursor, entered);
            }
        }
        depth--;
    }
};

} // namespace

int drop_fields(const krc_proto_message &message, krc_bytes data, krc_drop_cursor *cursor,
                uint8_t *out)
{
    Dropping dropping{message, cursor, reinterpret_cast<char *>(out)};
    dropping.message(message, {reinterpret_cast<const char *>(data.data), data.len},
                     cursor->paths->all);
    return static_cast<int>(dropping.out - reinterpret_cast<char *>(out));
}
