/*
 * krc_verify_archive: keeps what backup/verify/archive.h finds.
 */
#include "backup/selection.h"
#include "backup/verify/archive.h"
#include "base/bytes.h"
#include "base/vec.h"
#include "consumer/config/findings.h"
#include "util/cleanup.h"

struct krc_verification {
    struct krc_verified *rows;
    size_t count;
    struct krc_findings findings;
    struct krc_arena texts;
};

size_t krc_verification_count(const krc_verification *verification)
{
    return verification == NULL ? 0 : verification->count;
}

const struct krc_verified *krc_verification_at(const krc_verification *verification, size_t i)
{
    return verification != NULL && i < verification->count ? &verification->rows[i] : NULL;
}

const struct krc_finding *krc_verification_finding_at(const krc_verification *verification,
                                                      size_t i)
{
    return verification != NULL ? krc_finding_at(&verification->findings, i) : NULL;
}

void krc_verification_free(krc_verification *verification)
{
    if (verification == NULL)
        return;
    krc_findings_clear(&verification->findings);
    krc_arena_free(&verification->texts);
    free(verification->rows);
    free(verification);
}

bool krc_verification_is_sound(const krc_verification *verification)
{
    return verification != NULL && krc_findings_are_sound(&verification->findings);
}

static int add_verified(void *arg, const struct krc_archive_summary *s, krc_error *error)
{
    krc_verification *v = arg;
    const struct krc_manifest_history *h = s->history;
    const char *topic;
    KRC_TRY(krc_arena_keep(&v->texts, &topic, h->topic, error));
    KRC_TRY(KRC_GROW(v->rows, v->count, error));
    v->rows[v->count++] = (struct krc_verified){.topic = topic,
                                                .partition = h->partition,
                                                .history = h->number,
                                                .files = s->files,
                                                .bytes = s->bytes,
                                                .unchecked = s->unchecked,
                                                .records = s->records,
                                                .account = s->account};
    return KRC_OK;
}

static int by_verified_history(const void *left, const void *right)
{
    const struct krc_verified *a = left, *b = right;
    int order = strcmp(a->topic, b->topic);
    if (order == 0)
        order = (a->partition > b->partition) - (a->partition < b->partition);
    return order != 0 ? order : (a->history > b->history) - (a->history < b->history);
}

static int verify_paths(krc_verification *v, const krc_config *config, const char *archive,
                        const krc_options *options, krc_error *error)
{
    size_t count;
    const char *const *more = krc_option_values(options, KRC_OPTION_LOG_DIR, &count);
    KRC_AUTO_PTR(free) const char **paths = calloc(count + 1, sizeof *paths);
    if (paths == NULL)
        return krc_fail_nomem(error, (count + 1) * sizeof *paths);
    for (size_t i = 0; i <= count; i++)
        paths[i] = i == 0 ? archive : more[i - 1];
    struct krc_manifest_scope scope = KRC_ALL_FILES;
    scope.selects = krc_options_cover;
    scope.selection = options;
    scope.omits_topics = true;
    KRC_AUTO_PTR(krc_archives_close) struct krc_archives *set = NULL;
    KRC_TRY(krc_archives_open(&set, paths, count + 1, config, &scope, error));
    if (set->count == 0 || set->other_count > 0)
        return krc_fail(error, KRC_E_NOT_FOUND,
                        "%s is not an archive, and contains no archive files; if the replay kept "
                        "its store elsewhere, set archive.store.file",
                        set->other_count > 0 ? set->others[0] : archive);
    KRC_TRY(krc_check_archived(options, archive, set->manifests, set->count, error));
    const struct krc_archive_checks checks = {krc_options_cover,
                                              options,
                                              &v->findings,
                                              add_verified,
                                              v,
                                              krc_option_number(options, KRC_OPTION_SAVE_RESULT),
                                              krc_option_number(options, KRC_OPTION_JOBS)};
    KRC_TRY(krc_verify_archives(set, &checks, error));
    krc_sort(v->rows, v->count, sizeof *v->rows, by_verified_history);
    return KRC_OK;
}

int krc_verify_archive(const krc_config *config, const char *archive, const krc_options *options,
                       krc_verification **verification, krc_error *error)
{
    krc_error why = {0};
    *verification = NULL;
    KRC_TRY(krc_options_check(options, __func__, error));
    if (archive == NULL || archive[0] == '\0')
        return krc_fail(error, KRC_E_INVALID, "nothing to verify: name an archive");
    krc_verification *result = calloc(1, sizeof *result);
    if (result == NULL)
        return krc_fail_nomem(error, sizeof *result);
    result->findings = krc_findings_for(config);
    int rc = verify_paths(result, config, archive, options, &why);
    if (rc < 0)
        krc_verification_free(result);
    else
        *verification = result;
    return krc_return(rc, &why, error);
}
