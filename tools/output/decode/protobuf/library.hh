/*
 * What differs between libprotobuf 3.21, which Debian has, and the versions from 27 on, which know
 * editions.
 */
#ifndef KRC_OUTPUT_DECODE_PROTOBUF_LIBRARY_HH
#define KRC_OUTPUT_DECODE_PROTOBUF_LIBRARY_HH

#include <google/protobuf/descriptor.h>
#include <google/protobuf/stubs/common.h>

/* Not an alias: later versions have a namespace of this name themselves. */
namespace pb
{
using namespace google::protobuf;
}

#if GOOGLE_PROTOBUF_VERSION >= 5027000

#include <absl/strings/escaping.h>

#define KRC_RECORD_ERROR RecordError
#define KRC_KNOWN_SYNTAX "proto2, proto3 and editions"
using ErrorText = absl::string_view;
using absl::Base64Unescape;

/* Abseil's logging is the application's to configure. */
struct Silence {
};

inline bool has_closed_enum(const pb::FieldDescriptor *field)
{
    return field->enum_type() != nullptr && field->legacy_enum_field_treated_as_closed();
}

inline bool requires_utf8(const pb::FieldDescriptor *field)
{
    return field->requires_utf8_validation();
}

#else

#include <google/protobuf/stubs/strutil.h>

#define KRC_RECORD_ERROR AddError
#define KRC_KNOWN_SYNTAX "proto2 and proto3"
using ErrorText = const std::string &;
using pb::Base64Unescape;
using Silence = pb::LogSilencer;

inline bool has_closed_enum(const pb::FieldDescriptor *field)
{
    return field->enum_type() != nullptr &&
           field->file()->syntax() != pb::FileDescriptor::SYNTAX_PROTO3;
}

inline bool requires_utf8(const pb::FieldDescriptor *field)
{
    return field->file()->syntax() == pb::FileDescriptor::SYNTAX_PROTO3;
}

#endif

#endif
