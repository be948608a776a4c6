/*
 * Prints docs/reference/properties.md from the table of properties.
 */
#include <krc-bindings.h>
#include <stdio.h>
#include <string.h>

#include "consumer/config/output_option_list.h"
#include "consumer/config/property_help.h"

static const char introduction[] =
    "# Properties\n\n"
    "<!-- Generated from consumer/config/property_list.h by `make docs`; do not edit. -->\n\n"
    "Properties configure krc, and most of them have Kafka's names. Set them with\n"
    "`krc_config_set` in C, a dictionary in Python, `-X NAME=VALUE` in the command, or a\n"
    "[properties file](#properties-files). Most programs need only the essentials.\n"
    "`krc read -X list` prints the same list.";

static const char appendix[] =
    "\n## Properties files\n\n"
    "`-F`, `config.file` and `krc_config_load` read the files of Kafka's Java clients. krc "
    "reports\n"
    "and ignores an unknown name, unless it looks like a misspelling of an important property.\n"
    "Words such as `true` and `SASL_SSL` are not case-sensitive.\n\n"
    "A value can refer to another source, as with Kafka's config providers, which you do not have\n"
    "to configure:\n\n"
    "| value | stands for |\n|---|---|\n"
    "| `${env:NAME}` | an environment variable |\n"
    "| `${file:PATH:NAME}` | a property in another file |\n"
    "| `${directory:PATH:NAME}` | the contents of a file |\n\n"
    "A file is UTF-8, unless a byte order mark says that it is UTF-16 or UTF-32. Outside a "
    "comment,\n"
    "other bytes are an error that names their line.\n\n"
    "Backslashes are escapes, as in Java. However, krc assumes that a file was written for kcat\n"
    "if it uses one of librdkafka's aliases, such as `sasl.mechanisms`. In such a file,\n"
    "`sasl.password`, `sasl.username` and librdkafka's paths end at the end of their line, and a\n"
    "backslash in them is dropped only before `:` or `=`. In PEM text, backslashes are always\n"
    "escapes.\n\n"
    "## librdkafka's names\n\n"
    "krc also accepts librdkafka's names, such as `metadata.broker.list`, `sasl.mechanisms`,\n"
    "`ssl.ca.location`, `ssl.certificate.location` and `ssl.key.location`. If you set a property\n"
    "under two names, the values must be equal. There are two exceptions, as in librdkafka:\n"
    "`socket.timeout.ms` overrides `request.timeout.ms`, and `topic.metadata.refresh.interval.ms`\n"
    "overrides `metadata.max.age.ms`. The other properties of librdkafka's consumer are accepted\n"
    "at their default values. The library ignores the properties of Java's and librdkafka's\n"
    "producers, with a note; the command's `-X` refuses them.";

static void put_group(const char *title)
{
    printf("\n## %s\n", title);
}

/* Prints a word as code if it is a name or a flag.  Punctuation stays outside. */
static void put_word(const char *word, int len)
{
    int from = word[0] == '(', to = len;
    bool is_call = len > 3 && strncmp(word + len - 3, "().", 3) == 0;
    while (to > from && strchr(is_call ? "." : ".,;:)", word[to - 1]) != NULL)
        to--;
    bool is_number = strspn(word + from, "-.0123456789") >= (size_t)(to - from);
    bool is_code = !is_number && (word[from] == '-' || strcspn(word, "._*%=:") < (size_t)to);
    const char *quote = is_code ? "`" : "";
    printf("%.*s%s%.*s%s%.*s", from, word, quote, to - from, word + from, quote, len - to,
           word + to);
}

/* A property's texts begin with its name. */
#define PROPERTY(group, meaning, texts, ...) texts
#define OPTION(property, flag, value, commands, help, is_remembered, ...) {property, is_remembered},

static bool is_remembered(const char *name)
{
    static const struct {
        const char *name;
        bool is_remembered;
    } options[] = {KRC_OUTPUT_OPTIONS(OPTION)};
    for (size_t i = 0; i < sizeof options / sizeof *options; i++)
        if (strcmp(options[i].name, name) == 0)
            return options[i].is_remembered;
    return false;
}

static void put_property(const struct krc_property *property)
{
    printf("\n### %s\n\n", property->name);
    if (property->default_value[0] != '\0')
        printf("Default: `%s`. ", property->default_value);
    printf("Values: %s.\n\n", property->type);
    const char *text = property->meaning;
    for (size_t len; *text != '\0'; text += len) {
        len = text[0] == ' ' ? 1 : strcspn(text, " ");
        put_word(text, (int)len);
    }
    puts(is_remembered(property->name) ? " An output [remembers it](store.md#settings)." : "");
}

int main(void)
{
    puts(introduction);
    krc_list_properties(put_group, put_property);
    puts(appendix);
    return 0;
}
