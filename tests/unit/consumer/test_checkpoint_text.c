/* Tests the text of a checkpoint at the limits of each field. */
#include <stdio.h>
#include <string.h>

#include "consumer/checkpoint_text.h"
#include "tests/support/run.h"

static struct krc_checkpoint saved;
static struct krc_checkpoint_facts facts;

static int parse(const char *cluster, const char *epochs)
{
    saved.next_offset = 70;
    snprintf(saved.text, sizeof saved.text,
             "krc1 offset=70 topic=AQAAAAAAAAAAAAAAAAAAAA cluster=%s %s incomplete=0 compacted=0;",
             cluster, epochs);
    return krc_checkpoint_parse(&saved, &facts);
}

START_TEST(epochs_ascend_and_end_by_the_offset)
{
    ck_assert_int_eq(parse("", "epoch=-1 epochs= end=0"), KRC_OK);
    ck_assert_int_eq(parse("", "epoch=2 epochs=0@0,1@0,2@70, end=70"), KRC_OK);
    ck_assert(facts.start.found && facts.start.epoch == 2 && facts.start.epochs.count == 3);
    const char *const wrong[] = {"epoch=-2 epochs= end=0",         "epoch=1 epochs=-1@0, end=70",
                                 "epoch=1 epochs=1@0,1@5, end=70", "epoch=1 epochs=0@5,1@4, end=70",
                                 "epoch=1 epochs=1@-1, end=70",    "epoch=1 epochs=1@9, end=8",
                                 "epoch=1 epochs=1@9, end=71",     "epoch=01 epochs= end=0"};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        ck_assert_msg(parse("", wrong[i]) == KRC_E_INVALID, "%s is accepted", wrong[i]);
}
END_TEST

START_TEST(a_changed_offset_has_no_epochs)
{
    ck_assert_int_eq(parse("c", "epoch=2 epochs=2@0, end=70"), KRC_OK);
    saved.next_offset = 71;
    ck_assert_int_eq(krc_checkpoint_parse(&saved, &facts), KRC_OK);
    ck_assert(facts.start.offset == 71 && facts.start.epoch == -1 && facts.start.epochs.count == 0);
    ck_assert_str_eq(facts.cluster_id, "c");
}
END_TEST

START_TEST(a_cluster_id_is_escaped_and_limited)
{
    char id[2 * sizeof facts.cluster_id] = "";
    ck_assert_int_eq(parse("%20!~%7F%25%27%22%5C", "epoch=-1 epochs= end=0"), KRC_OK);
    ck_assert_str_eq(facts.cluster_id, " !~\x7F%'\"\\");
    for (size_t len = 1; len < sizeof id; len++) {
        id[len - 1] = 'c';
        ck_assert_int_eq(parse(id, "epoch=-1 epochs= end=0"),
                         len < sizeof facts.cluster_id ? KRC_OK : KRC_E_INVALID);
    }
}
END_TEST

START_TEST(the_number_of_epochs_is_limited)
{
    char epochs[300] = "epoch=0 epochs=";
    size_t len = strlen(epochs);
    for (int count = 1; count <= KRC_EPOCHS_MAX + 1; count++) {
        len += (size_t)snprintf(epochs + len, sizeof epochs - len, "%d@%d,", count, count);
        snprintf(epochs + len, sizeof epochs - len, " end=70");
        ck_assert_int_eq(parse("", epochs), count <= KRC_EPOCHS_MAX ? KRC_OK : KRC_E_INVALID);
    }
}
END_TEST

START_TEST(the_longest_text_is_read_only_if_it_is_whole)
{
    struct krc_checkpoint_facts longest = {
        .start = {.offset = INT64_MAX, .epoch = INT32_MAX, .absent = 1}};
    struct krc_epochs *epochs = &longest.start.epochs;
    *epochs = (struct krc_epochs){.count = KRC_EPOCHS_MAX, .end = INT64_MAX, .incomplete = true};
    for (int i = 0; i < KRC_EPOCHS_MAX; i++) {
        epochs->epoch[i] = INT32_MAX - KRC_EPOCHS_MAX + i;
        epochs->first[i] = INT64_MAX - KRC_EPOCHS_MAX + i;
    }
    memset(longest.cluster_id, ' ', sizeof longest.cluster_id - 1);
    krc_checkpoint_format(&longest, &saved);
    ck_assert_int_eq(krc_checkpoint_parse(&saved, &facts), KRC_OK);
    ck_assert_str_eq(facts.cluster_id, longest.cluster_id);
    ck_assert(facts.start.absent == 1 && facts.start.epochs.incomplete);
    ck_assert_mem_eq(facts.start.epochs.first, epochs->first, sizeof epochs->first);
    for (size_t len = strlen(saved.text); len-- > 1;) {
        saved.text[len] = '\0';
        ck_assert_int_eq(krc_checkpoint_parse(&saved, &facts), KRC_E_INVALID);
    }
}
END_TEST

/* Zeros move each part of the text to the end of the memory, where AddressSanitizer watches. */
START_TEST(nothing_is_read_beyond_the_text)
{
    const char rest[] =
        " offset=7 topic=AQAAAAAAAAAAAAAAAAAAAA cluster=%20 epoch=1 epochs=1@0, end=7";
    struct krc_checkpoint *c = calloc(1, sizeof *c);
    ck_assert_ptr_nonnull(c);
    for (int len = 0; len < (int)sizeof rest; len++) {
        snprintf(c->text, sizeof c->text, "krc%0*d", (int)sizeof c->text - 4 - len, 1);
        memcpy(c->text + sizeof c->text - 1 - len, rest, (size_t)len);
        ck_assert_int_eq(krc_checkpoint_parse(c, &facts), KRC_E_INVALID);
    }
    memset(c->text + 3, '2', sizeof c->text - 3);
    ck_assert_int_eq(krc_checkpoint_parse(c, &facts), KRC_E_INVALID);
    free(c);
}
END_TEST

START_TEST(a_later_version_is_no_damage)
{
    ck_assert_int_eq(krc_checkpoint_parse(&(struct krc_checkpoint){0, "krc2"}, &facts),
                     KRC_E_UNSUPPORTED);
    ck_assert_int_eq(krc_checkpoint_parse(&(struct krc_checkpoint){0, "2222"}, &facts),
                     KRC_E_INVALID);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {epochs_ascend_and_end_by_the_offset,
                                  a_changed_offset_has_no_epochs,
                                  a_cluster_id_is_escaped_and_limited,
                                  the_number_of_epochs_is_limited,
                                  the_longest_text_is_read_only_if_it_is_whole,
                                  nothing_is_read_beyond_the_text,
                                  a_later_version_is_no_damage};
    return run_tests("consumer/checkpoint_text", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
