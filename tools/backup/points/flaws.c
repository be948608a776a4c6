/*
 * The flaws of a point as sentences and findings, which are the same in all commands.
 */
#include <stdio.h>

#include "backup/points/judge.h"

#define FLAW_TEXT(...) snprintf(result.text, sizeof result.text, __VA_ARGS__)

struct krc_flaw_text krc_describe_flaw(const struct krc_flaw *f)
{
    struct krc_flaw_text result = {""};
    long long id = f->point->id, from = f->offsets.from, to = f->offsets.to;
    int partition = f->log != NULL ? f->log->partition : -1;
    switch (f->kind) {
    case KRC_FLAW_DOUBT:
        FLAW_TEXT("point %lld may not be consistent: %s", id, f->reason);
        break;
    case KRC_FLAW_TOMBSTONES:
        FLAW_TEXT("topic %s may get back keys that were deleted: compaction had the time to remove "
                  "their tombstones between two backups; to save it anew, back up with "
                  "--full-every, or after krc repair ARCHIVE -b BROKERS --execute",
                  f->topic);
        break;
    case KRC_FLAW_NO_LOG:
        FLAW_TEXT("the backup lacks %s-%d, which point %lld needs: copy the archive again, or run "
                  "krc repair",
                  f->topic, partition, id);
        break;
    case KRC_FLAW_SHORT_LOG:
        FLAW_TEXT(
            "%s-%d ends at offset %lld, but point %lld needs it up to %lld: choose an earlier "
            "point, or run krc repair",
            f->topic, partition, from, id, to);
        break;
    case KRC_FLAW_EXPIRED:
        FLAW_TEXT("records of topic %s have expired beyond point %lld: choose a later one",
                  f->topic, id);
        break;
    case KRC_FLAW_FILE:
        FLAW_TEXT("%s is missing or damaged, and point %lld needs it for %s-%d: run "
                  "krc repair ARCHIVE -b BROKERS --execute",
                  *f->damage->detail != '\0' ? f->damage->detail : "a file", id, f->topic,
                  partition);
        break;
    case KRC_FLAW_LOSS:
        FLAW_TEXT("point %lld needs offsets %lld to %lld of %s-%d, which are lost: choose another "
                  "point, or back up %s",
                  id, from, to - 1, f->topic, partition,
                  krc_is_log_compacted(f->point, f->log) ? "once with --full-every 1s"
                                                         : "into a new archive");
        break;
    }
    return result;
}

static struct krc_spot spot_of_flaw(const struct krc_flaw *f)
{
    if (f->damage != NULL)
        return KRC_IN_OFFSETS(f->topic, f->log->partition, f->offsets.from, f->offsets.to,
                              .file = f->kind == KRC_FLAW_FILE ? f->damage->detail : NULL);
    if (f->kind == KRC_FLAW_NO_LOG || f->kind == KRC_FLAW_SHORT_LOG)
        return KRC_IN_PARTITION(f->topic, f->log->partition);
    return f->kind == KRC_FLAW_DOUBT ? KRC_NOWHERE : KRC_IN_TOPIC(f->topic);
}

int krc_report_flaw(krc_findings *findings, const struct krc_flaw *f, krc_error *error)
{
    static const enum krc_found kinds[] = {
        [KRC_FLAW_DOUBT] = KRC_FOUND_NOT_CONSISTENT,
        [KRC_FLAW_TOMBSTONES] = KRC_FOUND_OFFSETS_LOST,
        [KRC_FLAW_NO_LOG] = KRC_FOUND_PARTITION_MISSING,
        [KRC_FLAW_SHORT_LOG] = KRC_FOUND_NOT_CONSISTENT,
        [KRC_FLAW_EXPIRED] = KRC_FOUND_NOT_CONSISTENT,
        [KRC_FLAW_FILE] = KRC_FOUND_FILE_MISSING,
        [KRC_FLAW_LOSS] = KRC_FOUND_OFFSETS_LOST,
    };
    return krc_report(findings, kinds[f->kind], spot_of_flaw(f), error, "%s",
                      krc_describe_flaw(f).text);
}

struct flaw_report {
    krc_findings *findings;
    krc_error *error;
};

static int report_next_flaw(void *arg, const struct krc_flaw *flaw)
{
    const struct flaw_report *r = arg;
    return krc_report_flaw(r->findings, flaw, r->error);
}

int krc_report_flaws(krc_findings *findings, const struct krc_saved_point *point,
                     const struct krc_point_evidence *evidence, krc_error *error)
{
    return krc_judge_point(point, evidence, report_next_flaw,
                           &(struct flaw_report){findings, error});
}
