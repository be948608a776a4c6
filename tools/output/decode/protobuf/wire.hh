/*
 * Reads the fields of a message straight from its bytes.
 *
 *   field   varint (number << 3 | wire type); a varint, 8 bytes, 4 bytes, or a length and bytes
 */
#ifndef KRC_OUTPUT_DECODE_PROTOBUF_WIRE_HH
#define KRC_OUTPUT_DECODE_PROTOBUF_WIRE_HH

#include <algorithm>
#include <bit>

#include "output/decode/protobuf/walk.hh"

using Lite = pb::internal::WireFormatLite;

struct Wire {
    std::string_view rest;
    uint64_t tag = 0, bits = 0; /* of the present field; tag 0: there is none */
    std::string_view bytes = "";

    uint64_t number() const
    {
        return tag >> 3;
    }
    int type() const
    {
        return tag & 7;
    }

    bool take_varint(uint64_t &value, size_t longest)
    {
        value = 0;
        for (size_t i = 0; i < longest && i < rest.size(); i++) {
            value |= static_cast<uint64_t>(rest[i] & 0x7f) << 7 * i;
            if ((rest[i] & 0x80) == 0) {
                rest.remove_prefix(i + 1);
                return true;
            }
        }
        return false;
    }

    bool take_bytes(uint64_t len)
    {
        if (len > rest.size())
            return false;
        bytes = rest.substr(0, len);
        rest.remove_prefix(len);
        return true;
    }

    bool take_value(int wire_type)
    {
        if (wire_type == Lite::WIRETYPE_VARINT)
            return take_varint(bits, 10);
        if (wire_type == Lite::WIRETYPE_LENGTH_DELIMITED)
            return take_varint(bits, 4) && take_bytes(bits);
        if ((wire_type != Lite::WIRETYPE_FIXED64 && wire_type != Lite::WIRETYPE_FIXED32) ||
            !take_bytes(wire_type == Lite::WIRETYPE_FIXED64 ? 8 : 4))
            return false;
        const auto *data = reinterpret_cast<const uint8_t *>(bytes.data());
        uint32_t low = 0;
        if (wire_type == Lite::WIRETYPE_FIXED64) {
            (void)pb::io::CodedInputStream::ReadLittleEndian64FromArray(data, &bits);
        } else {
            (void)pb::io::CodedInputStream::ReadLittleEndian32FromArray(data, &low);
            bits = low;
        }
        return true;
    }

    bool next()
    {
        return take_varint(tag, 4) && take_value(type());
    }
};

using Place = std::vector<const Field *>::const_iterator;

/* The first field from `at` on whose number is not less.  It is mostly this one or the next. */
inline Place seek(const krc_proto_message &type, Place at, uint64_t number)
{
    Place end = type.by_number.end();
    for (int i = 0; i < 2; i++, ++at)
        if (at == end || (*at)->number >= number)
            return at;
    if (at != end && number - (*at)->number < static_cast<uint64_t>(end - at))
        if (Place dense = at + static_cast<ptrdiff_t>(number - (*at)->number);
            (*dense)->number == number)
            return dense;
    return std::partition_point(at, end, [=](const Field *f) { return f->number < number; });
}

inline krc_value scalar_of(pb::FieldDescriptor::Type type, const Wire &wire)
{
    using F = pb::FieldDescriptor;
    auto low = static_cast<uint32_t>(wire.bits);
    switch (type) {
    case F::TYPE_STRING:
        return value_of(KRC_VALUE_STRING, wire.bytes);
    case F::TYPE_BYTES:
        return value_of(KRC_VALUE_BYTES, wire.bytes);
    case F::TYPE_BOOL:
        return value_of(KRC_VALUE_BOOLEAN, wire.bits != 0);
    case F::TYPE_FLOAT:
        return real_of(KRC_VALUE_FLOAT, std::bit_cast<float>(low));
    case F::TYPE_DOUBLE:
        return real_of(KRC_VALUE_DOUBLE, std::bit_cast<double>(wire.bits));
    case F::TYPE_INT32:
    case F::TYPE_SFIXED32:
        return value_of(KRC_VALUE_INTEGER, static_cast<int32_t>(low));
    case F::TYPE_UINT32:
        return value_of(KRC_VALUE_INTEGER, low);
    case F::TYPE_SINT32:
        return value_of(KRC_VALUE_INTEGER, Lite::ZigZagDecode32(low));
    case F::TYPE_SINT64:
        return value_of(KRC_VALUE_INTEGER, Lite::ZigZagDecode64(wire.bits));
    case F::TYPE_UINT64:
    case F::TYPE_FIXED64:
        return value_of(KRC_VALUE_UNSIGNED, static_cast<int64_t>(wire.bits));
    default:
        return value_of(KRC_VALUE_INTEGER, static_cast<int64_t>(wire.bits));
    }
}

#endif
