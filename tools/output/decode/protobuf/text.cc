/*
 * The text of .proto files.
 */
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include "output/decode/protobuf/pool.hh"

namespace
{

struct FirstError : pb::io::ErrorCollector {
    std::string text;
    void KRC_RECORD_ERROR(int line, int, ErrorText message) override
    {
        if (text.empty())
            text = "line " + std::to_string(line + 1) + ": " + std::string(message);
    }
};

/* The parser recurses without a limit, and needs several kilobytes for each message. */
void check_size(const std::string &name, const std::string &text)
{
    enum { DEPTH_MAX = 32 };
    FirstError ignored;
    pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
    pb::io::Tokenizer tokens(&input, &ignored);
    size_t messages = 0;
    bool is_after_name = false;
    for (int depth = 0; tokens.Next();) {
        const std::string &token = tokens.current().text;
        depth += (token == "{") - (depth > 0 && token == "}");
        if (depth > DEPTH_MAX)
            throw Failure{name + " is nested more than 32 deep"};
        if (is_after_name && token == "{")
            check_message_count(++messages);
        is_after_name = tokens.previous().text == "message" &&
                        tokens.current().type == pb::io::Tokenizer::TYPE_IDENTIFIER;
    }
}

bool matters(const pb::UninterpretedOption &option)
{
    const std::string &name = option.name(0).name_part();
    bool is_feature = name == "features" && !option.name().rbegin()->is_extension() &&
                      option.name_size() <= 2; /* of an edition, and not of a language */
    return !option.name(0).is_extension() &&
           (is_feature || name == "map_entry" || name == "allow_alias" ||
            name == "message_set_wire_format");
}

/* So a schema works without the files that define its options, and with options that are newer than
 * the library. */
void drop_options(pb::Message &part)
{
    const pb::Reflection *r = part.GetReflection();
    std::vector<const pb::FieldDescriptor *> fields;
    r->ListFields(part, &fields);
    for (const pb::FieldDescriptor *field : fields) {
        if (field->message_type() == nullptr)
            continue;
        if (!field->is_repeated()) {
            drop_options(*r->MutableMessage(&part, field));
            continue;
        }
        for (int i = r->FieldSize(part, field) - 1; i >= 0; i--) {
            pb::Message *item = r->MutableRepeatedMessage(&part, field, i);
            auto *option = dynamic_cast<pb::UninterpretedOption *>(item);
            if (option == nullptr) {
                drop_options(*item);
            } else if (!matters(*option)) {
                r->SwapElements(&part, field, i, r->FieldSize(part, field) - 1);
                r->RemoveLast(&part, field);
            }
        }
    }
}

} // namespace

pb::FileDescriptorProto parse_proto(const std::string &name, const std::string &text)
{
    check_size(name, text);
    FirstError error;
    pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
    pb::io::Tokenizer tokens(&input, &error);
    pb::compiler::Parser parser;
    pb::FileDescriptorProto file;
    parser.RecordErrorsTo(&error);
    if (!parser.Parse(&tokens, &file) || !error.text.empty())
        throw Failure{"libprotobuf " + pb::internal::VersionString(GOOGLE_PROTOBUF_VERSION) +
                      ", which knows " KRC_KNOWN_SYNTAX ", cannot read " + name + ", " +
                      error.text};
    file.set_name(name);
    file.clear_source_code_info();
    drop_options(file);
    return file;
}

std::string builtin_proto(const std::string &name)
{
    static const char *const files[][3] = {
        {"confluent", "decimal",
         "message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }"},
        {"confluent", "variant", "message Variant { bytes metadata = 1; bytes value = 2; }"},
        {"google", "calendar_period",
         "enum CalendarPeriod { CALENDAR_PERIOD_UNSPECIFIED = 0; DAY = 1; WEEK = 2; FORTNIGHT = 3;"
         " MONTH = 4; QUARTER = 5; HALF = 6; YEAR = 7; }"},
        {"google", "color",
         "import 'google/protobuf/wrappers.proto'; message Color { float red = 1; float green = 2;"
         " float blue = 3; protobuf.FloatValue alpha = 4; }"},
        {"google", "date", "message Date { int32 year = 1; int32 month = 2; int32 day = 3; }"},
        {"google", "datetime",
         "import 'google/protobuf/duration.proto'; message DateTime { int32 year = 1;"
         " int32 month = 2; int32 day = 3; int32 hours = 4; int32 minutes = 5; int32 seconds = 6;"
         " int32 nanos = 7; oneof time_offset { protobuf.Duration utc_offset = 8;"
         " TimeZone time_zone = 9; } } message TimeZone { string id = 1; string version = 2; }"},
        {"google", "dayofweek",
         "enum DayOfWeek { DAY_OF_WEEK_UNSPECIFIED = 0; MONDAY = 1; TUESDAY = 2; WEDNESDAY = 3;"
         " THURSDAY = 4; FRIDAY = 5; SATURDAY = 6; SUNDAY = 7; }"},
        {"google", "decimal", "message Decimal { string value = 1; }"},
        {"google", "expr",
         "message Expr { string expression = 1; string title = 2; string description = 3;"
         " string location = 4; }"},
        {"google", "fraction", "message Fraction { int64 numerator = 1; int64 denominator = 2; }"},
        {"google", "interval",
         "import 'google/protobuf/timestamp.proto'; message Interval {"
         " protobuf.Timestamp start_time = 1; protobuf.Timestamp end_time = 2; }"},
        {"google", "latlng", "message LatLng { double latitude = 1; double longitude = 2; }"},
        {"google", "localized_text",
         "message LocalizedText { string text = 1; string language_code = 2; }"},
        {"google", "money",
         "message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }"},
        {"google", "month",
         "enum Month { MONTH_UNSPECIFIED = 0; JANUARY = 1; FEBRUARY = 2; MARCH = 3; APRIL = 4;"
         " MAY = 5; JUNE = 6; JULY = 7; AUGUST = 8; SEPTEMBER = 9; OCTOBER = 10; NOVEMBER = 11;"
         " DECEMBER = 12; }"},
        {"google", "phone_number",
         "message PhoneNumber { message ShortCode { string region_code = 1; string number = 2; }"
         " oneof kind { string e164_number = 1; ShortCode short_code = 2; } string extension = 3; "
         "}"},
        {"google", "postal_address",
         "message PostalAddress { int32 revision = 1; string region_code = 2;"
         " string language_code = 3; string postal_code = 4; string sorting_code = 5;"
         " string administrative_area = 6; string locality = 7; string sublocality = 8;"
         " repeated string address_lines = 9; repeated string recipients = 10;"
         " string organization = 11; }"},
        {"google", "quaternion",
         "message Quaternion { double x = 1; double y = 2; double z = 3; double w = 4; }"},
        {"google", "timeofday",
         "message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3;"
         " int32 nanos = 4; }"},
    };
    const std::string syntax = "syntax = 'proto3'; ";
    if (name == "confluent/types/decimal.proto") /* as confluent-kafka calls it */
        return syntax + "import public 'confluent/type/decimal.proto';";
    for (const auto &[owner, file, text] : files)
        if (name == std::string(owner) + "/type/" + file + ".proto")
            return syntax + "package " + owner + ".type; " + text;
    return "";
}
