/*
 * Says why the output of krc read may not be what the user has expected, and which flag gives that.
 */
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/utf8.h"
#include "cmd/common/report.h"
#include "cmd/common/verdict.h"
#include "cmd/read.h"

/* As rpk's %k{hex} and %h{%k=%v}. */
static void explain_modifier(const char *text)
{
    for (const char *at = text; (at = strchr(at, '%')) != NULL && at[1] != '\0'; at += 2)
        if (at[1] != '%' && at[2] == '{' &&
            (at[1] == 'h' ||
             (at[3] >= 'a' && at[3] <= 'z' && at[3 + strcspn(at + 3, "%}")] == '}'))) {
            CMD_FIND(NOTE, KRC_NOWHERE,
                     "-f (--format) prints the braces after %%%c as text; for other encodings, use "
                     "--decode, or -J --encoding base64",
                     at[1]);
            return;
        }
}

/* A filter that was written for kcat finds only nulls, and its user never sees the fields.  Scripts
 * get no note, because this is also how -J is used correctly. */
static void explain_json_fields(const struct read_options *options)
{
    struct stat out;
    if (options->has_short_json && cmd_source_is_cluster(&options->source) &&
        !options->source.messages.account_json && isatty(STDERR_FILENO) &&
        fstat(STDOUT_FILENO, &out) == 0 && S_ISFIFO(out.st_mode))
        CMD_FIND(
            NOTE, KRC_NOWHERE,
            "-J has .value and .timestamp where kcat has .payload and .ts, and .valueBase64 for "
            "binary values; --help lists all fields, and --json omits this note");
}

static void explain_endless_csv(const struct cmd_source *source)
{
    if (source->follows && source->max_messages <= 0 && source->timeout_ms < 0 &&
        isatty(STDERR_FILENO) && !isatty(STDOUT_FILENO))
        CMD_FIND(NOTE, KRC_NOWHERE,
                 "krc waits for new records until Ctrl-C; to end the CSV at the present end of the "
                 "topic, add -e");
}

static void explain_unused(bool is_given, const char *flag, enum read_output output)
{
    static const char *const flags[] = {[READ_FORMAT] = "-f",
                                        [READ_JSON] = "--json",
                                        [READ_CSV] = "--csv",
                                        [READ_DIGEST] = "--digest",
                                        [READ_COUNT] = "--count"};
    if (is_given)
        CMD_FIND(NOTE, KRC_NOWHERE, "%s has no effect with %s: leave it out", flag, flags[output]);
}

void read_explain_output(const struct read_options *options)
{
    enum read_output output = options->output;
    if (output == READ_DELIMITED)
        return;
    if (output == READ_FORMAT)
        explain_modifier(options->format_text);
    if (output == READ_JSON)
        explain_json_fields(options);
    if (output == READ_CSV && !options->joins)
        explain_endless_csv(&options->source);
    explain_unused(options->delimiter != NULL, "-D", output);
    explain_unused(options->key_delimiter != NULL, "-K", output);
    explain_unused(options->format.says_null && output != READ_FORMAT, "-Z", output);
}

bool read_shows_bytes_on_terminal(const struct read_options *options)
{
    bool shows_values =
        options->output == READ_DELIMITED || options->output == READ_CSV ||
        (options->output == READ_FORMAT && strstr(options->format_text, "%s") != NULL);
    return shows_values &&
           cmd_is_listed("bytes", krc_config_get(options->source.config, "decode.value")) &&
           isatty(STDOUT_FILENO);
}

static bool is_text(struct krc_bytes value)
{
    for (size_t at = 0, len; at < value.len; at += len) {
        uint8_t c = value.data[at];
        len = c < 0x80 ? 1 : krc_utf8_sequence(value.data + at, value.len - at);
        if (len == 0 || (c < ' ' && c != '\t' && c != '\n' && c != '\r'))
            return false;
    }
    return true;
}

bool read_explain_binary(const char *topic, struct krc_bytes value)
{
    enum { SCHEMA_ID_BYTES = 5 }; /* a zero and an int32 */
    if (is_text(value))
        return false;
    CMD_FIND(NOTE, KRC_NOWHERE, "a value is binary, which a terminal does not show; %s",
             strcmp(topic, "__consumer_offsets") == 0
                 ? "use krc offsets list, or krc verify --records on a log directory or an archive"
             : value.len >= SCHEMA_ID_BYTES && value.data[0] == 0
                 ? "if it is Avro, add --decode value=avro --registry URL; --help has other types"
                 : "add --decode value=TYPE, or -J --encoding base64");
    return true;
}
