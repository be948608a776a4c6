/*
 * Reports what the JSON dumps of other programs have lost of the original records.
 *
 * Each remark is made once, as it usually holds for all lines.
 */
#include "backup/restore/dumps.h"

enum { NAMED_MEMBERS_MAX = 20 };

static int remark_on_members(struct krc_findings *findings, struct krc_dump_remarks *said,
                             const struct krc_json_record *line, krc_error *error)
{
    for (size_t at = 0; at < line->ignored.len && said->members < NAMED_MEMBERS_MAX;) {
        const char *name = (const char *)line->ignored.data + at;
        size_t before = findings->count;
        KRC_TRY(krc_report(
            findings, KRC_FOUND_WARNING, KRC_NOWHERE, error,
            "member \"%.100s\" of the JSON lines is unknown or repeated, and is not restored",
            name));
        said->members += findings->count - before;
        if (said->members == NAMED_MEMBERS_MAX)
            KRC_TRY(krc_report(findings, KRC_FOUND_WARNING, KRC_NOWHERE, error,
                               "further such members are not listed"));
        at += strlen(name) + 1;
    }
    return KRC_OK;
}

static int remark_on_replaced_bytes(struct krc_restore_input *b, const struct krc_json_record *line,
                                    krc_error *error)
{
    if (!krc_option_number(b->options, KRC_OPTION_FORCE))
        return krc_fail(
            error, KRC_E_UNSUPPORTED,
            "rpk has written \\ufffd for bytes that are not UTF-8, so they are lost; dump the "
            "topic again if you can; %s restores such records anyway, but with the wrong bytes",
            krc_option_label(b->options, KRC_OPTION_FORCE));
    return krc_report(b->findings, KRC_FOUND_RECORDS_DIFFER,
                      KRC_IN_PARTITION(line->topic, line->partition), error,
                      "rpk has replaced bytes that are not UTF-8, first at offset %lld of %s-%d",
                      (long long)line->record.offset, line->topic, (int)line->partition);
}

int krc_dump_remark(struct krc_restore_input *b, struct krc_dump_remarks *said,
                    const struct krc_json_record *line, krc_error *error)
{
    if (line->dialect == KRC_JSON_OF_RPK && !said->names_rpk) {
        said->names_rpk = true;
        KRC_TRY(krc_report(b->findings, KRC_FOUND_WARNING, KRC_NOWHERE, error,
                           "this looks like a dump of rpk: a missing key or value is restored as "
                           "null, although it may have been empty, and unless rpk had "
                           "--read-committed, aborted records are restored too"));
    }
    if (line->has_replaced_bytes && !said->names_replaced_bytes) {
        said->names_replaced_bytes = true;
        KRC_TRY(remark_on_replaced_bytes(b, line, error));
    }
    return remark_on_members(b->findings, said, line, error);
}
