/*
 * Decides whether a restore point is good, which means that it restores with status 0.  All
 * commands use this module, and differ only in the evidence that they have gathered.  No I/O.
 */
#ifndef KRC_BACKUP_POINTS_JUDGE_H
#define KRC_BACKUP_POINTS_JUDGE_H

#include "backup/points/damage.h"
#include "backup/points/needs.h"
#include "base/findings/findings.h"

/* What an archive has of a point's log. */
struct krc_found_log {
    /* The partition's history, or NULL if no manifest describes it. */
    const struct krc_manifest_history *history;
    /* The end offset in the archive, KRC_NO_END if it is unknown, or KRC_NO_LOG if the archive
     * lacks the partition. */
    int64_t end;
};
/* The archive lacks the partition.  That is harmless if the partition was empty at the restore
 * point. */
enum { KRC_NO_LOG = -1 };

/* The evidence by which a restore point is judged.  With a zeroed struct, all topics are judged by
 * the point's own contents alone. */
struct krc_point_evidence {
    bool (*selects)(const void *selection, const char *topic, int32_t partition);
    const void *selection;
    const struct krc_damage_list *damage;
    /* The archive's manifest.  If it is NULL, only damage in the history that the restore point
     * names for a partition counts. */
    const struct krc_manifest *manifest;
    /* Looks up what the archive has of a partition.  A caller that has read the records sets this,
     * because it knows more than the manifest. */
    struct krc_found_log (*find)(const void *logs, const struct krc_point_log *log);
    const void *logs;
    bool ignores_groups;
};

/* One reason why a restore point would not restore with exit status 0. */
struct krc_flaw {
    enum krc_flaw_kind {
        KRC_FLAW_DOUBT,      /* the point is not proven to be consistent */
        KRC_FLAW_TOMBSTONES, /* deleted keys may come back */
        KRC_FLAW_NO_LOG,
        KRC_FLAW_SHORT_LOG,
        KRC_FLAW_EXPIRED, /* even the last records of a log have expired */
        KRC_FLAW_FILE,
        KRC_FLAW_LOSS,
    } kind;
    const struct krc_saved_point *point;
    /* The affected topic, or NULL if all topics are affected. */
    const char *topic;
    const struct krc_point_log *log;        /* NULL for KRC_FLAW_DOUBT */
    struct krc_offset_range offsets;        /* the offsets that cannot be restored */
    const struct krc_damaged_range *damage; /* only for KRC_FLAW_FILE and KRC_FLAW_LOSS */
    const char *reason;                     /* only for KRC_FLAW_DOUBT */
};

/* Passes each flaw of the point to `each`.  Stops at the first nonzero result, and returns it. */
typedef int krc_flaw_fn(void *arg, const struct krc_flaw *flaw);
int krc_judge_point(const struct krc_saved_point *point, const struct krc_point_evidence *evidence,
                    krc_flaw_fn *each, void *arg);

/* Returns whether the restore point would restore with exit status 0.  If not, sets `first` to a
 * reason. */
bool krc_point_is_good(const struct krc_saved_point *point,
                       const struct krc_point_evidence *evidence, struct krc_flaw *first);

/*
 * Whether the point has a log, offsets or a published file that the manifest lacks.  A running
 * backup may then have saved the point since, so load the manifest again before you judge.
 */
bool krc_point_is_ahead(const struct krc_saved_point *point,
                        const struct krc_point_evidence *evidence);

/* Whether the later point has all logs of the earlier one, in the same histories, and is as good. */
bool krc_point_supersedes(const struct krc_saved_point *later,
                          const struct krc_saved_point *earlier);

/* ---- flaws.c --------------------------------------------------------------------------------- */

/* A sentence that describes a flaw and its cure. */
struct krc_flaw_text {
    char text[1024];
};
struct krc_flaw_text krc_describe_flaw(const struct krc_flaw *flaw);

int krc_report_flaw(krc_findings *findings, const struct krc_flaw *flaw,
                    krc_error *error) KRC_MUST_USE;

/* Judges the point, and reports all its flaws. */
int krc_report_flaws(krc_findings *findings, const struct krc_saved_point *point,
                     const struct krc_point_evidence *evidence, krc_error *error) KRC_MUST_USE;

#endif
