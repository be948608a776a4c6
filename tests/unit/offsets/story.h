/*
 * Plays stories on the machine of offsets/work.h, and calls it as the consumer does.
 *
 * A story is a list of steps, "VERB ARGUMENT = ANSWER, ...".  A step without "=" must have no answer.
 * Batches are named by letters; one that was not read has no delivery.
 *
 * "10..30" is offset 30 with an account from 10; "*" after it says that its leader epoch is unknown.
 * Each such answer is also compared with the log:
 *
 *     0 to 49      batches of ten records
 *     50 to 99     nine records and a marker
 *     100 to 199   compacted batches, with records at the even offsets; "compacted 0" moves them to 0
 *     from 200     as at first
 */
#ifndef KRC_TESTS_STORY_H
#define KRC_TESTS_STORY_H

#include <stdio.h>
#include <string.h>

#include "offsets/work.h"
#include "tests/support/run.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define STEP(name, ...) step((struct krc_offset_event){.type = KRC_ON_##name, __VA_ARGS__})
#define SAY(...) snprintf(answer + strlen(answer), sizeof answer - strlen(answer), __VA_ARGS__)
#define EXPECT(condition) ((condition) ? (void)0 : ck_abort_msg("%s: %s", story, #condition))
#define PLAY(...) play_all((const char *const[]){__VA_ARGS__, NULL})

enum { BATCH = 10, EPOCH = 20, DELIVERIES = 256 };

static struct krc_offsets offsets;
static struct krc_work work;
static struct krc_delivery memory[DELIVERIES], *batches[26], *spare;
static size_t given, kept;
static bool is_garbage_collected;
static int64_t compacted_from, cut_at;
static const char *story;
static char argument[64], answer[64];
static int64_t number; /* the argument, if it is one */

static bool is_marker(int64_t offset)
{
    return offset >= 50 && offset < 100 && offset % BATCH == BATCH - 1;
}

static int64_t count_records(const void *records, int64_t from, int64_t to)
{
    int64_t count = 0;
    EXPECT(records != NULL && from <= to);
    for (int64_t offset = from; offset < to; offset++)
        count += !is_marker(offset) && (offset / 100 != compacted_from / 100 || offset % 2 == 0);
    return count;
}

static void step(struct krc_offset_event event)
{
    struct krc_offset_update update;
    event.match = event.type == KRC_ON_COMMITTED ? offsets.seek_generation : offsets.generation;
    EXPECT(krc_offsets_step(&offsets, &event, &update, NULL) == KRC_OK);
}

static bool has(const char *word)
{
    return strstr(argument, word) != NULL;
}

static struct krc_delivery **named_batch(void)
{
    return &batches[argument[0] - 'a'];
}

/* ---- The position --------------------------------------------------------------------------- */

static void do_compacted(void)
{
    compacted_from = number;
}

/* From now on, a batch ends at this offset too. */
static void do_cut(void)
{
    cut_at = number;
}

static void do_stored(void)
{
    STEP(ASSIGN_STORED, .offset = -1);
    STEP(STORED_NO_EPOCH, .offset = number, .epoch = -1);
}

static void do_found(void)
{
    STEP(LOCATED, .offset = number);
}

/* Nothing is stored, so the reset policy chooses. */
static void do_start(void)
{
    STEP(ASSIGN_STORED, .offset = -1);
    STEP(RESET_END, .offset = -1, .epoch = -1);
    do_found();
}

static void do_marker(void)
{
    int32_t epoch = (int32_t)(offsets.position / EPOCH);
    STEP(PASSED, .offset = offsets.position + 1, .epoch = epoch, .fate = KRC_CONTROL);
}

static void do_lose(void)
{
    STEP(PASSED, .offset = number, .epoch = -1, .fate = KRC_LOST);
}

static struct krc_work_mark pass_batch(void)
{
    if (is_marker(offsets.position))
        do_marker();
    struct krc_work_mark before = {offsets.position, offsets.epoch, offsets.account};
    int64_t to = (before.offset / BATCH + 1) * BATCH;
    to = before.offset < cut_at && cut_at < to ? cut_at : to - is_marker(to - 1);
    if (krc_work_needs_memory(&work, kept)) {
        EXPECT(given < DELIVERIES);
        krc_work_give(&work, &memory[given++]);
    }
    STEP(BATCH, .offset = to, .epoch = (int32_t)(before.offset / EPOCH),
         .delivered = count_records(&work, before.offset, to));
    return before;
}

static void deliver(struct krc_delivery **holder)
{
    struct krc_work_mark before = pass_batch();
    krc_work_deliver(&work, &before, holder, holder);
}

static void do_read(void)
{
    for (const char *name = argument; *name != '\0'; name++)
        deliver(&batches[*name - 'a']);
}

/* Appends a stored batch to the newest one, for each time that it is named. */
static void do_merge(void)
{
    for (const char *name = argument; *name != '\0'; name++) {
        struct krc_work_mark before = pass_batch();
        struct krc_delivery *last = batches[*name - 'a'];
        while (last->next_part != NULL)
            last = last->next_part;
        krc_work_deliver_part(&work, &before, last);
    }
}

static void do_join(void)
{
    krc_work_join_parts(&work, *named_batch());
}

/* To an offset, or to "start" or "end", which are unknown until they are "found". */
static void do_seek(void)
{
    if (has("stored")) { /* "stored" or "start" must follow */
        krc_work_seek(&work, KRC_STORED, is_garbage_collected);
        return;
    }
    krc_work_seek(&work,
                  has("end")     ? KRC_LATEST
                  : has("start") ? KRC_EARLIEST
                                 : number,
                  is_garbage_collected);
    if (has("end"))
        STEP(ASSIGN_END, .offset = -1);
    else if (has("start"))
        STEP(ASSIGN_START, .offset = -1);
    else
        STEP(ASSIGN_OFFSET, .offset = number);
}

static void do_truncate(void)
{
    struct krc_account read = offsets.account;
    STEP(OUT_OF_RANGE, .offset = -1);
    STEP(RESET_HERE, .offset = number, .epoch = -1, .cause = KRC_CAUSE_TRUNCATED);
    krc_work_truncated(&work, &read);
}

/* After a jump, the source is not open yet. */
static void do_close(void)
{
    STEP(UNASSIGN, .offset = -1);
}

static void do_recreate(void)
{
    STEP(RESET_START, .cause = KRC_CAUSE_RECREATED);
    do_found();
    krc_work_recreated(&work);
}

/* ---- The application ------------------------------------------------------------------------ */

static void do_collected(void)
{
    is_garbage_collected = true;
}

static void release(struct krc_delivery **batch, bool is_revoked)
{
    while (*batch != NULL)
        krc_work_release(&work, *batch, is_revoked);
}

static void do_release(void)
{
    for (const char *name = argument; *name != '\0'; name++)
        release(&batches[*name - 'a'], false);
}

static void do_revoke(void)
{
    release(named_batch(), true);
}

static void do_ack(void)
{
    int rc = krc_work_ack(&work, number, count_records, NULL);
    EXPECT(rc == KRC_OK || rc == KRC_E_INVALID);
    SAY("%s", rc < 0 ? "invalid" : "");
}

/* As krc_set_commit_offset. */
static void do_set(void)
{
    do_ack();
    int rc = krc_work_ack_released(&work, number, NULL);
    EXPECT(rc == KRC_OK || rc == 1);
    SAY("%s", rc == 1 ? "unchanged" : "");
}

static void do_done(void)
{
    EXPECT(krc_work_done(&work, *named_batch(), NULL) == KRC_OK);
    release(named_batch(), false);
}

static void do_retry(void)
{
    int64_t offset = krc_work_retry(&work, *named_batch());
    struct krc_epochs epochs = offsets.epochs;
    krc_epochs_truncate(&epochs, offset);
    if (offset != -1) {
        SAY("%d", (int)offset);
        STEP(ASSIGN_OFFSET, .offset = offset, .epochs = &epochs,
             .epoch = krc_offsets_epoch_before(&offsets, offset));
    }
    release(named_batch(), false);
}

/* ---- Commits -------------------------------------------------------------------------------- */

static void say_mark(struct krc_work_mark mark)
{
    const struct krc_account *a = &mark.account;
    EXPECT(a->to == mark.offset && krc_account_sum(a) == a->to - a->from);
    EXPECT(a->lost > 0 || a->delivered == count_records(a, a->from, a->to));
    EXPECT(mark.epoch == -1 || mark.epoch == (mark.offset - 1) / EPOCH);
    SAY("%d..%d%s", (int)a->from, (int)mark.offset, mark.epoch < 0 ? "*" : "");
}

/* The argument has the rules that are set. */
static struct krc_choice choose(void)
{
    struct krc_commit_rules rules = {has("asked"), has("store"), has("start"), has("passed")};
    struct krc_choice choice = krc_work_choose(&work, rules);
    if (choice.mark.offset == -1)
        SAY("none");
    else
        say_mark(choice.mark);
    SAY("%s", choice.is_tentative ? " tentative" : "");
    return choice;
}

static void committed(int64_t offset, enum krc_commit_origin origin)
{
    if (krc_work_committed(&work, offset, origin)) {
        EXPECT(offset >= offsets.start);
        STEP(COMMITTED, .offset = offset);
    }
    EXPECT(krc_work_committed_offset(&work) == offset);
}

static void do_choose(void)
{
    choose();
}

static void do_commit(void)
{
    int64_t offset = choose().mark.offset;
    if (offset >= 0)
        committed(offset, KRC_CHOSEN);
}

static void do_name(void)
{
    committed(number, KRC_NAMED);
}

/* A commit that was chosen before the last jump succeeds. */
static void do_late(void)
{
    committed(number, KRC_CHOSEN_BEFORE_JUMP);
}

static void do_foreign(void)
{
    krc_work_foreign(&work);
}

/* ---- Questions ------------------------------------------------------------------------------ */

static void do_at(void)
{
    say_mark(krc_work_mark_at(&work, number, count_records));
}

static void do_committed(void)
{
    SAY("%d", (int)krc_work_committed_offset(&work));
}

static void do_settled(void)
{
    SAY("%s", krc_work_is_fully_committed(&work) ? "yes" : "no");
}

static void do_hold(void)
{
    static const char *const causes[] = {"none",     "out",  "overtaken",
                                         "released", "seek", "uncounted"};
    struct krc_hold hold = krc_work_hold(&work, has("store"));
    SAY("%s", causes[hold.cause]);
    if (hold.cause != KRC_HOLD_NONE)
        SAY(" %d%s", (int)hold.offset, krc_work_is_waiting(&work, hold) ? " waiting" : "");
}

/* What was finished in order, ahead of that, and after a seek had passed it. */
static void do_finished(void)
{
    const struct krc_interval all[] = {work.finished.in_order, work.finished.ahead,
                                       work.finished.late};
    for (size_t i = 0; i < COUNT(all); i++)
        if (all[i].from < all[i].to)
            SAY("%s%d..%d", i > 0 ? " " : "", (int)all[i].from, (int)all[i].to);
        else
            SAY("%s-", i > 0 ? " " : "");
}

/* The batches that are out and still have a delivery. */
static void do_known(void)
{
    for (size_t i = 0; i < COUNT(batches); i++)
        if (batches[i] != NULL)
            SAY("%c", (int)('a' + i));
}

/* ---- Stories -------------------------------------------------------------------------------- */

static void take_step(const char *text)
{
#define VERB(name) {#name, do_##name}
    static const struct {
        const char *name;
        void (*run)(void);
    } verbs[] = {VERB(stored),    VERB(start),    VERB(found),     VERB(marker),  VERB(lose),
                 VERB(read),      VERB(seek),     VERB(truncate),  VERB(close),   VERB(compacted),
                 VERB(cut),       VERB(recreate), VERB(collected), VERB(release), VERB(revoke),
                 VERB(ack),       VERB(set),      VERB(done),      VERB(retry),   VERB(choose),
                 VERB(commit),    VERB(name),     VERB(late),      VERB(foreign), VERB(at),
                 VERB(committed), VERB(settled),  VERB(hold),      VERB(known),   VERB(finished),
                 VERB(merge),     VERB(join)};
    char verb[16];
    size_t i = 0;
    argument[0] = answer[0] = '\0';
    EXPECT(sscanf(text, "%15[a-z] %63[^=,]", verb, argument) > 0);
    argument[strcspn(argument, " ")] = '\0';
    number = strtol(argument, NULL, 10);
    while (strcmp(verbs[i].name, verb) != 0)
        EXPECT(++i < COUNT(verbs));
    verbs[i].run();
    EXPECT(krc_work_check(&work) == NULL);
}

static void begin_story(const char *text)
{
    story = text;
    krc_offsets_init(&offsets);
    spare = NULL;
    krc_work_init(&work, &offsets, &spare);
    memset(batches, 0, sizeof batches);
    given = kept = 0;
    is_garbage_collected = false;
    compacted_from = 100;
    cut_at = -1;
}

static void go_on(const char *text)
{
    for (const char *end; *text != '\0'; text = end + strspn(end, ", ")) {
        end = text + strcspn(text, ",");
        const char *wanted = text + strcspn(text, "=,");
        wanted += strspn(wanted, "= ");
        take_step(text);
        if (strlen(answer) != (size_t)(end - wanted) ||
            strncmp(answer, wanted, strlen(answer)) != 0)
            ck_abort_msg("%s\n    \"%.*s\" answers \"%s\"", story, (int)(end - text), text, answer);
    }
}

/* All memory comes back, and no batch refers to it. */
static void end_story(void)
{
    krc_work_close(&work);
    for (const struct krc_delivery *d = spare; d != NULL; d = d->next)
        given--;
    take_step("known");
    EXPECT(given == 0 && answer[0] == '\0');
}

static void play_all(const char *const *stories)
{
    for (; *stories != NULL; stories++) {
        begin_story(*stories);
        go_on(story);
        end_story();
    }
}

#endif
