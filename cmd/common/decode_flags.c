/*
 * --decode sets the properties decode.key and decode.value.
 */
#include "cmd/common/decode_flags.h"

#include <ctype.h>
#include <string.h>

#include "cmd/common/report.h"
#include "cmd/common/source.h"

static int set_type(krc_config *config, const char *text)
{
    if (strncmp(text, "key=", 4) == 0)
        return cmd_configure(config, "decode.key", text + 4);
    if (strncmp(text, "value=", 6) == 0)
        return cmd_configure(config, "decode.value", text + 6);
    int status = cmd_configure(config, "decode.key", text);
    return status == CMD_DONE ? cmd_configure(config, "decode.value", text) : status;
}

/* Takes the next type from a list.  A comma before a number or a UUID is part of avro:FILE:ID,ID. */
static char *take_type(char **list)
{
    char *type = *list, *comma = strchr(type, ',');
    while (comma != NULL &&
           (isdigit((unsigned char)comma[1]) || strspn(comma + 1, "0123456789abcdefABCDEF-") == 36))
        comma = strchr(comma + 1, ',');
    if (comma != NULL)
        *comma++ = '\0';
    *list = comma;
    return type;
}

static int set_types(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    int status = CMD_DONE;
    (void)flag, (void)typed;
    while (status == CMD_DONE && value != NULL)
        status = set_type(((struct cmd_source *)target)->config, take_type(&value));
    return status;
}

static int set_registry(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    ((struct cmd_source *)target)->has_registry = *value != '\0';
    return cmd_set_property(target, flag, typed, value);
}

const struct cmd_flag cmd_decode_flags[] = {
    {'s', "decode", "TYPES",
     "decode to JSON, or to the columns of Parquet: key=TYPE,value=TYPE, or one TYPE for both. "
     "avro (by --registry), avro:FILE (by an .avsc file), avro:FILE:ID,ID (for these "
     "schema ids), bare-avro:FILE (data without a schema "
     "id), protobuf:registry, protobuf:FILE (by a .proto file or a descriptor set), "
     "bare-protobuf:FILE:MESSAGE, protobuf (only schema id and indexes), json, json:FILE (by a "
     "JSON "
     "Schema), string, uuid; or "
     "letters for numbers: b h i q (1 to 8 bytes), B H I Q (unsigned), f d (float, double), < "
     "(little-endian)",
     .set = set_types},
    {'r', "registry", "URL",
     "get schemas from this schema registry, and keep them in the store, or with the segments of a "
     "replay",
     .set = set_registry, .at = offsetof(struct cmd_source, config),
     .property = "schema.registry.url", .repeat = CMD_REPEAT_REFUSED},
    {0, "new-schema", NULL,
     "continue although a schema file has changed, or the registry has another schema for a stored "
     "id",
     .set = cmd_set_property, .at = offsetof(struct cmd_source, config),
     .property = "replay.new.schema"},
    {0},
};
