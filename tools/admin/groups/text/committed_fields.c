/*
 * Parses the field names and numbers in files of offsets, and checks their rows.
 */
#include "admin/groups/text/committed_fields.h"

#include <inttypes.h>
#include <strings.h>

#include "admin/groups/text/cells.h"
#include "base/names.h"
#include "base/text.h"
#include "base/uuid.h"

#define DIGITS "0123456789"

/* ---- Names --------------------------------------------------------------------------------- */

/* Other names are in lower case, without punctuation.  "topic_id" is left out, because other tools
 * mean other things by it. */
static const struct {
    const char *name, *others;
} fields[KRC_FIELD_OTHER] = {
    [KRC_FIELD_GROUP] = {"group", " group groupid groupname consumergroup consumergroupid "
                                  "consumergroupname "},
    [KRC_FIELD_TOPIC] = {"topic", " topic topicname "},
    [KRC_FIELD_PARTITION] = {"partition", " partition partitionid partitionindex partitionnumber "},
    [KRC_FIELD_OFFSET] = {"offset", " offset currentoffset committedoffset committed commitoffset "
                                    "consumeroffset groupoffset newoffset "},
    [KRC_FIELD_EPOCH] = {"leaderEpoch", " leaderepoch committedleaderepoch "},
    [KRC_FIELD_METADATA] = {"metadata", ""},
    [KRC_FIELD_TOPIC_ID] = {"topicId", ""},
};

bool krc_is_total_label(const char *text)
{
    return strcmp(text, "Total") == 0 || strcmp(text, "Sum") == 0;
}

const char *krc_field_name(enum krc_file_field field)
{
    return fields[field].name;
}

enum krc_file_field krc_field_named(const char *name)
{
    char word[32] = " ";
    size_t len = 1;
    for (const char *p = name; *p != '\0' && len < sizeof word - 2; p++) {
        char lower = (char)(*p >= 'A' && *p <= 'Z' ? *p - 'A' + 'a' : *p);
        if ((lower >= 'a' && lower <= 'z') || (lower >= '0' && lower <= '9'))
            word[len++] = lower;
    }
    word[len] = ' ';
    enum krc_file_field field = 0;
    while (field < KRC_FIELD_OTHER && strcmp(name, fields[field].name) != 0 &&
           strstr(fields[field].others, word) == NULL)
        field++;
    return field;
}

enum krc_file_field krc_field_prefixed(const char *name)
{
    static const char prefix[] = "kafka";
    if (strncasecmp(name, prefix, strlen(prefix)) != 0)
        return KRC_FIELD_OTHER;
    enum krc_file_field field = krc_field_named(name + strlen(prefix));
    return field >= KRC_FIELD_TOPIC && field <= KRC_FIELD_OFFSET ? field : KRC_FIELD_OTHER;
}

enum krc_file_field krc_field_of_checkpoint(const char *name)
{
    return strcasecmp(name, "next_offset") == 0 ? KRC_FIELD_OFFSET : KRC_FIELD_OTHER;
}

/* ---- Numbers ------------------------------------------------------------------------------- */

/* The length of a separator of thousands at `p`; 0: there is none. */
static size_t mark_length(const char *p)
{
    /* also the no-break spaces of French, and the apostrophe of Swiss German */
    static const char marks[][4] = {",", ".", " ", "'", "\xc2\xa0", "\xe2\x80\xaf", "\xe2\x80\x99"};
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++) {
        size_t len = strlen(marks[i]);
        if (strncmp(p, marks[i], len) == 0 && strspn(p + len, DIGITS) == 3)
            return len;
    }
    return 0;
}

/* Passes digits, and groups of three with one kind of separator.  Returns the number of groups. */
static int pass_integer(const char **p)
{
    const char *first = *p;
    *p += strspn(*p, DIGITS);
    const char *mark = *p;
    size_t len = mark - first <= 3 && *first != '0' ? mark_length(mark) : 0;
    int groups = 0;
    for (; len > 0 && mark_length(*p) == len && memcmp(*p, mark, len) == 0; groups++)
        *p += len + 3;
    return groups;
}

static bool add_digits(const char *p, const char *end, int64_t most, int64_t *number)
{
    for (*number = 0; p < end; p++) {
        if (*p < '0' || *p > '9')
            continue;
        if (*number > (most - (*p - '0')) / 10)
            return false;
        *number = 10 * *number + (*p - '0');
    }
    return true;
}

const char *krc_parse_whole(const char *text, char thousands_mark, int64_t most, int64_t *number)
{
    static const char rounded[] = ": it may have been rounded; export it with all digits, as text";
    size_t len = strlen(text);
    krc_trim_blanks(&text, &len);
    const char *end = text + len, *start = text + (*text == '+'), *p = start;
    if (*start < '0' || *start > '9')
        return "";
    int groups = pass_integer(&p);
    if (!add_digits(start, p, most, number))
        return "";
    if (p == end) {
        bool may_be_decimal = groups == 1 && (p[-4] == '.' || p[-4] == ',');
        if (may_be_decimal && (p[-4] != thousands_mark || strncmp(p - 4, ".000", 4) == 0))
            return ": it may have decimals or thousands; write it with digits only";
        return NULL;
    }
    const char *fraction = p + (*p == '.' || *p == ',');
    if (fraction > p && fraction < end && fraction + strspn(fraction, "0") == end)
        return *number < (int64_t)1 << 53 ? NULL : rounded;
    fraction += strspn(fraction, DIGITS);
    return *fraction == 'e' || *fraction == 'E' ? rounded : "";
}

/* ---- Rows ---------------------------------------------------------------------------------- */

bool krc_offsets_file_needs_group(const struct krc_offsets_file *in)
{
    return in->group == NULL && in->groups == KRC_GROUPS_NEEDED;
}

int krc_offsets_file_check_group(const struct krc_offsets_file *in, const char *group,
                                 const char *place)
{
    if (group == NULL || !krc_offsets_file_needs_group(in) || krc_is_utf8(group))
        return KRC_OK;
    return krc_fail(in->error, KRC_E_INVALID, "%s: the group \"%s\" " KRC_NOT_UTF8, place, group);
}

int krc_offsets_file_doubt_group(struct krc_offsets_file *in, const char *name, const char *place)
{
    if (in->groups == KRC_GROUPS_UNUSED)
        in->groups = KRC_GROUPS_UNKNOWN;
    if (!krc_offsets_file_needs_group(in))
        return KRC_OK;
    return krc_fail(in->error, KRC_E_INVALID,
                    "%s: there is no \"group\", but \"%s\" may be one: rename it, remove it, or "
                    "name the group yourself",
                    place, name);
}

int krc_offsets_file_topic_id(const struct krc_offsets_file *in, const char *text,
                              struct krc_uuid *id, const char *place)
{
    if (text == NULL || (strlen(text) == KRC_UUID_LETTERS && krc_uuid_parse(text, id)))
        return KRC_OK;
    return krc_fail(in->error, KRC_E_INVALID, "%s: \"topicId\" must be %d base64url characters",
                    place, KRC_UUID_LETTERS);
}

/* Imports a group under another name.  This must be a single group: two could overwrite each
 * other's offsets. */
static int rename_group(struct krc_offsets_file *in, struct krc_committed *row, const char *place)
{
    if (in->named == NULL && (in->named = strdup(row->group)) == NULL)
        return krc_fail_nomem(in->error, strlen(row->group));
    if (strcmp(row->group, in->named) != 0)
        return krc_fail(in->error, KRC_E_INVALID,
                        "%s: groups \"%s\" and \"%s\" cannot both become group \"%s\"", place,
                        row->group, in->named, in->group);
    row->group = in->group;
    return KRC_OK;
}

static int add_to_list(struct krc_offsets_file *in, struct krc_committed *row, const char *place)
{
    if (row->group == NULL)
        row->group = in->group != NULL ? in->group : KRC_DEFAULT_GROUP;
    row->lacks_group = in->group == NULL && strcmp(row->group, KRC_DEFAULT_GROUP) == 0;
    if (row->group[0] == '\0')
        return in->is_saved ? KRC_OK
                            : krc_fail(in->error, KRC_E_INVALID, "%s: empty group name", place);
    if (in->group != NULL)
        KRC_TRY(rename_group(in, row, place));
    int rc = krc_check_topic_name(row->topic, in->error);
    if (rc < 0) {
        krc_error_in(in->error, "%s", place);
        return rc;
    }
    rc = krc_committed_add(in->list, row, in->error);
    if (rc == 1 && in->groups != KRC_GROUPS_UNKNOWN)
        return krc_fail(in->error, KRC_E_INVALID,
                        "%s: duplicate partition %" PRId32 " of topic \"%s\" in group \"%s\"",
                        place, row->partition, row->topic, row->group);
    return rc;
}

int krc_offsets_file_add(struct krc_offsets_file *in, struct krc_mention *mention,
                         const char *place)
{
    const char *group = mention->row.group;
    in->mentions++;
    if (in->has_group && group != NULL && *group != '\0' && strcmp(group, in->group) != 0)
        return KRC_OK;
    if (mention->row.offset != KRC_NO_OFFSET)
        KRC_TRY(add_to_list(in, &mention->row, place));
    else if (!krc_is_topic_name(mention->row.topic, strlen(mention->row.topic)))
        return KRC_OK;
    return in->mentioned == NULL ? KRC_OK : in->mentioned(in->arg, mention, in->error);
}
