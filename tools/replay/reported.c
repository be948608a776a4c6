/*
 * Notes in the output which losses a run has reported.
 *
 * A note has a partition's history, the start of its account, and its lost and skipped offsets.
 */
#include "replay/reported.h"

#include <stdio.h>

#include "output/policy.h"
#include "store_tables/sinks.h"

struct loss_note {
    char name[KRC_FILE_NAME_MAX], text[96];
};

static struct loss_note loss_note_of(const struct krc_output *out,
                                     const struct krc_lossy_account *a)
{
    struct loss_note note;
    snprintf(note.name, sizeof note.name, "%sreported/%s-%d", out->journals != NULL ? "_krc/" : "",
             a->topic, (int)a->partition);
    snprintf(note.text, sizeof note.text, "%d %lld %lld %lld", (int)a->history, (long long)a->from,
             (long long)a->lost, (long long)a->skipped);
    return note;
}

static bool has_loss_object(struct krc_storage *storage, const struct loss_note *note)
{
    struct krc_buffer text = {0};
    krc_error ignored;
    bool is_same = krc_storage_get(storage, note->name, &text, &ignored) == 1 &&
                   strcmp((const char *)text.data, note->text) == 0;
    krc_buffer_free(&text);
    return is_same;
}

static bool has_loss_setting(struct krc_replay_run *run, const struct loss_note *note)
{
    const char *text;
    krc_error ignored;
    krc_committer_pause(&run->committer);
    bool is_same = krc_store_get_setting(run->output.db, note->name, &text, &ignored) == 1 &&
                   strcmp(text, note->text) == 0;
    krc_committer_resume(&run->committer);
    return is_same;
}

bool krc_losses_were_reported(struct krc_replay_run *run, const struct krc_replay_result *result)
{
    if ((result->account.lost == 0 && result->account.skipped == 0) ||
        krc_policy_of(run->config)->leaves_losses_to_caller)
        return false;
    const struct krc_lossy_account account = krc_lossy_account_of(result);
    const struct loss_note note = loss_note_of(&run->output, &account);
    return run->output.journals != NULL ? has_loss_object(run->output.target.storage, &note)
                                        : has_loss_setting(run, &note);
}

static int put_loss_note(struct krc_replay_run *run, const struct krc_lossy_account *account,
                         krc_error *error)
{
    struct krc_storage *storage = run->output.target.storage;
    const struct loss_note note = loss_note_of(&run->output, account);
    if (run->output.journals == NULL)
        return krc_run_store_setting(run, note.name, note.text, error);
    return storage->ops->put(storage, note.name, krc_bytes_of(note.text), KRC_REPLACE, error);
}

/* The status of an interrupted run says nothing about losses. */
void krc_note_reported_losses(struct krc_replay_run *run)
{
    const struct krc_replay_losses *losses = &run->losses;
    krc_error error;
    int rc = KRC_OK;
    if (krc_policy_of(run->config)->leaves_losses_to_caller ||
        (run->state == KRC_RUN_STOPPED && !run->options->follow))
        return;
    for (size_t i = 0; rc >= 0 && i < losses->count; i++)
        if (!losses->rows[i].was_reported)
            rc = put_loss_note(run, &losses->rows[i], &error);
    if (rc >= 0 || !run->config->new_losses_only)
        return;
    krc_error_in(&error, "the next run will report these losses again");
    krc_run_note_kind(run, KRC_KIND_NOT_AS_ASKED, "", error.message);
}
