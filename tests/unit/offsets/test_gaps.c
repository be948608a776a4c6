/*
 * What holds for the table of gaps, whatever the facts are.
 */
#include <check.h>

#include "offsets/gaps.h"
#include "tests/support/run.h"

#define F(name) KRC_FACT_##name

enum { SETTINGS = 3, FOUND = F(SAID_COMPACTED) }; /* sources find the facts below this one */

typedef bool holds_fn(unsigned facts, enum krc_gap_setting setting, const struct krc_gap_rule *);

/* Tries all subsets of the facts that the rules for this place use. */
static void check_all(enum krc_gap_place place, holds_fn *holds)
{
    unsigned used = 0, facts = 0;
    for (size_t i = 0; i < krc_gap_rule_count; i++)
        used |= krc_gap_rules[i].place == place ? krc_gap_rules[i].facts % FOUND : 0;
    do {
        for (enum krc_gap_setting setting = 0; (int)setting < SETTINGS; setting++) {
            const struct krc_gap_rule *rule = krc_gap_decide(place, facts, setting);
            if (rule->place != place || !holds(facts, setting, rule))
                ck_abort_msg("facts %#x, setting %d: verdict %d", facts, setting, rule->verdict);
        }
    } while ((facts = (facts - used) & used) != 0);
}

static bool is_harmless_by_evidence(unsigned facts, enum krc_gap_setting setting,
                                    const struct krc_gap_rule *rule)
{
    if (rule->verdict == KRC_GAP_HIDDEN)
        return (facts & F(REDPANDA)) && (facts & F(FENCES));
    if (rule->verdict == KRC_GAP_COMPACTED)
        return (facts & (F(COMPACT) | F(TRACES))) || setting == KRC_GAPS_COMPACTED ||
               ((facts & (F(EARLIER_TRACES) | F(CLEANED))) && (facts & F(REFUSED)) &&
                setting == KRC_GAPS_AUTO);
    if (rule->verdict == KRC_GAP_UNPROVEN)
        return (facts & F(REFUSED)) && !(facts & (F(KEYLESS) | F(BACKUP))) &&
               setting == KRC_GAPS_AUTO && rule->why != NULL;
    return true;
}

START_TEST(nothing_is_harmless_without_evidence)
{
    check_all(KRC_GAP_INSIDE, is_harmless_by_evidence);
    check_all(KRC_GAP_TAIL, is_harmless_by_evidence);
}
END_TEST

static bool moves_with_care(unsigned facts, enum krc_gap_setting setting,
                            const struct krc_gap_rule *rule)
{
    if (rule->verdict != KRC_GAP_COMPACTED && rule->verdict != KRC_GAP_LOST)
        return rule->verdict != KRC_GAP_HIDDEN && rule->verdict != KRC_GAP_EXPIRED;
    return !(facts & (F(THROTTLED) | F(UNPROBED) | F(UNASKED) | F(REMOTE))) && rule->why != NULL &&
           (rule->verdict == KRC_GAP_COMPACTED || setting == KRC_GAPS_LOST);
}

START_TEST(empty_responses_move_a_position_only_after_a_probe_and_with_a_message)
{
    check_all(KRC_GAP_TAIL, moves_with_care);
}
END_TEST

static bool waits_for_a_reason(unsigned facts, enum krc_gap_setting setting,
                               const struct krc_gap_rule *rule)
{
    (void)setting;
    if (rule->verdict == KRC_GAP_ASK)
        return facts & F(UNASKED);
    if (rule->verdict == KRC_GAP_WAIT)
        return facts & (F(THROTTLED) | F(UNPROBED) | F(RECENT) | F(REMOTE));
    return rule->why != NULL || (rule->verdict != KRC_GAP_LOST && rule->verdict != KRC_GAP_UNKNOWN);
}

START_TEST(each_wait_and_each_loss_has_a_reason)
{
    check_all(KRC_GAP_INSIDE, waits_for_a_reason);
    check_all(KRC_GAP_HEAD, waits_for_a_reason);
    check_all(KRC_GAP_TAIL, waits_for_a_reason);
}
END_TEST

START_TEST(no_rule_hides_a_later_one)
{
    for (size_t i = 0; i < krc_gap_rule_count; i++) {
        const struct krc_gap_rule *rule = &krc_gap_rules[i];
        enum krc_gap_setting setting = rule->facts & F(SAID_COMPACTED) ? KRC_GAPS_COMPACTED
                                       : rule->facts & F(SAID_LOST)    ? KRC_GAPS_LOST
                                                                       : KRC_GAPS_AUTO;
        ck_assert_ptr_eq(krc_gap_decide(rule->place, rule->facts % FOUND, setting), rule);
    }
}
END_TEST

START_TEST(fates)
{
    ck_assert_int_eq(krc_gap_fate(KRC_GAP_COMPACTED), KRC_ABSENT);
    ck_assert_int_eq(krc_gap_fate(KRC_GAP_UNPROVEN), KRC_ABSENT);
    ck_assert_int_eq(krc_gap_fate(KRC_GAP_HIDDEN), KRC_CONTROL);
    ck_assert_int_eq(krc_gap_fate(KRC_GAP_LOST), KRC_LOST);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        nothing_is_harmless_without_evidence,
        empty_responses_move_a_position_only_after_a_probe_and_with_a_message,
        each_wait_and_each_loss_has_a_reason,
        no_rule_hides_a_later_one,
        fates,
    };
    return run_tests("gaps", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
