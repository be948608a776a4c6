/*
 * Defines the flags that filter records.
 *
 * Each flag adds a term of its own name to the property record.filter.
 */
#include "cmd/common/filter_flags.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "base/vec.h"
#include "cmd/common/library.h"
#include "cmd/common/report.h"
#include "cmd/common/verdict.h"

/* The first term sets the property at once, so that a later file or -X finds it set.  The others are added
 * together, because there may be thousands. */
static struct {
    struct krc_filter_term *list;
    size_t count;
} terms;

static int add_term(void *target, const struct cmd_flag *flag, const char *, char *value)
{
    krc_error error;
    if (KRC_GROW(terms.list, terms.count, &error) < 0)
        return cmd_fail(&error);
    terms.list[terms.count++] = (struct krc_filter_term){flag->name, value};
    return terms.count > 1 || krc_selection_add(*(krc_config **)target, terms.list, 1, &error) >= 0
               ? CMD_DONE
               : cmd_fail(&error);
}

int cmd_end_filter_flags(krc_config *config, int status)
{
    krc_error error;
    if (status == CMD_DONE && terms.count > 1 &&
        krc_selection_add(config, terms.list + 1, terms.count - 1, &error) < 0)
        status = cmd_fail(&error);
    free(terms.list);
    terms = (typeof(terms)){};
    return status;
}

const struct cmd_flag cmd_filter_flags[] = {
    {0, "key", "KEY",
     "select records with exactly this key, as bytes or decoded; repeat it to accept several keys",
     .set = add_term},
    {0, "header", "NAME[=VALUE]",
     "select records that have this header; repeat it to require several headers, or to accept "
     "several values of one header",
     .set = add_term},
    {0, "grep", "TEXT",
     "select records whose value contains these bytes, before any decoding; repeat it to accept "
     "any of several texts",
     .set = add_term},
    {0, "where", "CONDITION",
     "select records by a field, as in value.user.id=7, with one of = != < <= > >= or ~ for a "
     "pattern; repeat it to require several conditions, or to accept several values of one path",
     .set = add_term},
    {0},
};

/* The text of the filter's first term that begins with `kind`, up to a & or the end; NULL: none. */
static const char *first_term(const char *filter, const char *kind)
{
    for (const char *at = filter; at != NULL && (at = strstr(at, kind)) != NULL; at++)
        if (at == filter || at[-1] == '&')
            return at + strlen(kind);
    return NULL;
}

static bool is_binary(const char *type)
{
    return type != NULL && !cmd_is_listed("bytes|string|s", type) && strncmp(type, "json", 4) != 0;
}

static bool is_number(const char *term)
{
    size_t len = strcspn(term, "&");
    return len > 0 && strspn(term, "-.0123456789") == len;
}

static void explain_order(const struct cmd_offset_spec *from, bool has_key)
{
    CMD_FIND(NOTE, KRC_NOWHERE,
             "%s%lld applies before the filter, so earlier matches are not found; %s",
             from->kind == CMD_TAIL ? "--tail " : "-o -", (long long)from->number,
             has_key ? "for a key's last record, use krc read -e --latest-per-key instead"
                     : "to search all records, leave it out");
}

/* Avro and Protobuf keep strings as they are, but neither numbers nor the quoted names of fields. */
void cmd_explain_filters(const krc_config *config, const struct cmd_offset_spec *from)
{
    const char *filter = krc_config_get(config, "record.filter");
    const char *key = first_term(filter, "key="), *text = first_term(filter, "grep=");
    if (filter != NULL && (from->kind == CMD_TAIL || from->kind == CMD_BEFORE_END))
        explain_order(from, key != NULL);
    if (text != NULL && is_binary(krc_config_get(config, "decode.value")) &&
        (is_number(text) || strstr(text, "%22") != NULL))
        CMD_FIND(NOTE, KRC_NOWHERE,
                 "--grep searches the bytes before --decode, so it finds no "
                 "numbers or names of fields; for those, use --where");
}

/* What to do about a term of record.filter, in which %3D is = and %5C a backslash; NULL: nothing. */
static const char *cure_for_term(const char *term)
{
    static const char no_regex[] =
        "--grep takes plain text, not a pattern; repeat it for any of several texts";
    static const struct {
        const char *pattern, *cure;
    } syntaxes[] = {
        {"header=*[,;]*%3D*", "--header takes one NAME=VALUE; repeat it for several"},
        {"header=*[*|,]*", "--header takes no pattern or list; repeat it for several"},
        {"header=*=%3D*", "--header takes NAME=VALUE"},
        {"header=*=*", NULL},
        {"header=*:*", "--header takes NAME=VALUE"},
        {"key=*[*?^$]*", "--key takes a whole key, not a pattern; pipe krc read -K ' ' into grep"},
        {"key=*[,|]*", "--key takes one key; repeat it for several"},
        {"where=*~*", NULL},
        {"where=*%3D[<>]*", "--where compares with <= and >=, not with =< or =>"},
        {"where=*%3D*[*|,]*", "--where PATH=TEXT takes one whole text; repeat it for several, or "
                              "use PATH~PATTERN"},
        {"grep=*[*|^]*", no_regex},
        {"grep=*$", no_regex},
        {"grep=*[[]?-?]*", no_regex},
        {"grep=*[[]??]*", no_regex},
        {"grep=*%5C[dwsb.]*", no_regex},
    };
    for (size_t i = 0; i < sizeof syntaxes / sizeof *syntaxes; i++)
        if (fnmatch(syntaxes[i].pattern, term, 0) == 0)
            return syntaxes[i].cure;
    return NULL;
}

static bool are_all_filtered(const struct cmd_account *accounts, size_t count)
{
    bool has_records = false;
    for (size_t i = 0; i < count; i++) {
        if (accounts[i].account.delivered > accounts[i].filtered)
            return false;
        has_records |= accounts[i].filtered > 0;
    }
    return has_records;
}

void cmd_explain_no_match(const krc_config *config, const struct cmd_account *accounts,
                          size_t count)
{
    const char *at = krc_config_get(config, "record.filter"), *cure = NULL;
    if (at == NULL || !are_all_filtered(accounts, count))
        return;
    for (size_t len; cure == NULL && *at != '\0'; at += len + (at[len] == '&')) {
        char term[256];
        len = strcspn(at, "&");
        snprintf(term, sizeof term, "%.*s", (int)len, at);
        cure = cure_for_term(term);
    }
    /* Sound keys and texts contain the other signs, and may just not have occurred in this run. */
    if (cure != NULL && strstr(krc_config_get(config, "record.filter"), ".*") != NULL)
        CMD_FIND(WARNING, KRC_NOWHERE, "no record matched: %s", cure);
    else if (cure != NULL)
        CMD_FIND(NOTE, KRC_NOWHERE, "no record matched: %s", cure);
}
