/*
 * Patterns of POSIX and of Java select the right names, and a limit is an error.
 */
#include <regex.h>
#include <stdio.h>
#include <string.h>

#include "base/pattern.h"
#include "tests/support/run.h"

static krc_error error;

static bool matches(const char *text, const char *name)
{
    krc_pattern *p;
    ck_assert_msg(krc_pattern_new(&p, text, &error) == KRC_OK, "%s", error.message);
    int rc = krc_pattern_match(p, name, &error);
    krc_pattern_free(p);
    ck_assert_msg(rc >= 0, "%s", error.message);
    return rc > 0;
}

static void refuse(const char *text, const char *why)
{
    krc_pattern *p;
    ck_assert_int_eq(krc_pattern_new(&p, text, &error), KRC_E_INVALID);
    ck_assert_msg(strstr(error.message, why) != NULL, "%s", error.message);
}

/* ---- Compared with the C library ------------------------------------------------------------ */

#ifdef __GLIBC__ /* other C libraries have another dialect */
static uint32_t seed;

static uint32_t draw(uint32_t below)
{
    seed = seed * 1664525 + 1013904223;
    return (seed >> 8) % below;
}

static const char *const atoms[] = {
    "a",     "b",    "_",     ".",       "-",           "[ab]",         "[^a]",
    "[a-b]", "[]a]", "[^]a]", "[a-]",    "\\w",         "\\W",          "\\.",
    "\\*",   "()",   "(a|b)", "(ab|a|)", "[[:alpha:]]", "[[:punct:]b]", "(a+b?)",
    "\\s",   "\\S",  "[.a]",  "[--.]",   "[^-a]",       "[{,]",         "]",
    "}",
};
static const char *const repetitions[] = {"",    "",      "",     "*",    "+",   "?",
                                          "{2}", "{0,1}", "{1,}", "{,2}", "{0}", "{2,3}"};
static const char *const edges[] = {"^", "$", "|", "\\b", "\\B", "\\<", "\\>", "\\`", "\\'"};

#define ANY_OF(list) (list)[draw(sizeof(list) / sizeof *(list))]

static const char *const names[] = {
    "",     "a",    "b",   "_",   "-",    ".",   "aa",   "ab",          "ba",
    "bb",   "a.b",  "a-b", "aab", "abab", "_a_", "a_b.", "-a-b",        "..",
    "aaaa", "bbab", "a]b", "a)b", "}a",   "a b", "*",    "ab.ab-ab_ab", "bababa",
};

static void compare(const char *text)
{
    regex_t theirs;
    ck_assert_msg(regcomp(&theirs, text, REG_EXTENDED | REG_NOSUB) == 0, "%s", text);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        bool wanted = regexec(&theirs, names[i], 0, NULL, 0) == 0;
        ck_assert_msg(matches(text, names[i]) == wanted, "to regexec, %s %s \"%s\"", text,
                      wanted ? "matches" : "does not match", names[i]);
    }
    regfree(&theirs);
}

START_TEST(compared_with_the_c_library)
{
    for (int i = 0; i < 3000; i++) {
        char text[128] = "^", *end = text + 1;
        for (uint32_t n = 1 + draw(5); n > 0; n--)
            if (draw(4) == 0) {
                end = stpcpy(end, ANY_OF(edges));
            } else {
                end = stpcpy(end, ANY_OF(atoms));
                end = stpcpy(end, ANY_OF(repetitions));
            }
        compare(text);
    }
}
END_TEST
#endif

START_TEST(typical_patterns)
{
    ck_assert(matches("^orders", "orders.eu"));
    ck_assert(!matches("^orders$", "orders.eu"));
    ck_assert(matches("^(eu|us)[.-]orders-[0-9]{1,3}$", "us.orders-12"));
    ck_assert(!matches("^(eu|us)[.-]orders-[0-9]{1,3}$", "us.orders-1234"));
    ck_assert(matches("^[^_]", "a"));
    ck_assert(!matches("^[^_]", "__consumer_offsets"));
}
END_TEST

START_TEST(extensions)
{
    ck_assert(matches("^a\\d+$", "a12"));
    ck_assert(!matches("^a\\d+$", "ad"));
    ck_assert(matches("^a\\D$", "ad"));
    ck_assert(matches("^(?:ab)+$", "abab"));
    ck_assert(matches("^(?i)orders-[a-c]\\.x", "ORDERS-B.X"));
    ck_assert(!matches("^(?i)orders-[^a-c]", "ORDERS-B"));
    ck_assert(matches("^((?i)a)b$", "Ab"));
    ck_assert(!matches("^((?i)a)b$", "AB"));
    ck_assert(matches("^(?i:a)b$", "Ab"));
    ck_assert(!matches("^(?i:a)b$", "AB"));
    ck_assert(matches("^(?i)(a|b)+$", "aBbA"));
    ck_assert(matches("^[\\w.\\-]+$", "a.b-c"));
    ck_assert(!matches("^[\\w.\\-]+$", "a b"));
    ck_assert(matches("^[^\\d]$", "a"));
    ck_assert(!matches("^[^\\d]$", "1"));
    ck_assert(matches("^[a\\D]$", "b"));
}
END_TEST

START_TEST(patterns_of_java)
{
    ck_assert(matches("^(?!_).*", "orders"));
    ck_assert(!matches("^(?!_).*", "_schemas"));
    ck_assert(matches("^.*(?<!-dlq)$", "orders"));
    ck_assert(!matches("^.*(?<!-dlq)$", "orders-dlq"));
    ck_assert(!matches("^((?!test).)*$", "eu.test.orders"));
    ck_assert(matches("^\\Qeu.orders\\E-\\d", "eu.orders-1"));
    ck_assert(!matches("^\\Qeu.orders\\E-\\d", "eu-orders-1"));
    ck_assert(matches("^(?<region>eu|us)\\..+?$", "us.orders"));
    ck_assert(matches("^\\A\\p{Lu}[a-z]++\\z", "Orders"));
    ck_assert(matches("^(logs|(orders)?+-eu)$", "orders-eu"));
    ck_assert(matches("^(?>orders|order)-eu$", "orders-eu"));
    ck_assert(!matches("^(?>order|orders)-eu$", "orders-eu"));
    ck_assert(matches("^(eu|us)-to-\\1$", "eu-to-eu"));
}
END_TEST

START_TEST(classes_of_java)
{
    ck_assert(matches("^[\\w-.]+$", "a-b.c") && !matches("^[\\w-.]+$", "a,b"));
    ck_assert(matches("^\\p{Alnum}+-\\P{Digit}$", "a1-x") && !matches("^\\P{Digit}", "1"));
    ck_assert(matches("^[\\p{Lower}-.\\p{XDigit}]+$", "z-.F") && !matches("^[\\p{Lower}-.]", "G"));
    ck_assert(matches("^\\p{L}\\\\w-[\\d-]$", "a\\w--"));
}
END_TEST

START_TEST(a_pattern_without_a_name_keeps_all_other_matches)
{
    static const char *const texts[] = {"^a", "^a.*b$", "^x|b", "^(?:a.b|axb)$"};
    static const char *const topics[] = {"a.b", "axb", "a.b2", "b", "xb", "cb", "c"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        krc_pattern *p;
        char without[100];
        ck_assert_int_eq(krc_pattern_new(&p, texts[i], &error), KRC_OK);
        ck_assert(krc_pattern_without(p, topics[0], without, sizeof without));
        for (size_t k = 0; k < sizeof topics / sizeof *topics; k++)
            ck_assert_int_eq(matches(without, topics[k]), k > 0 && matches(texts[i], topics[k]));
        ck_assert(!krc_pattern_without(p, topics[0], without, 10));
        krc_pattern_free(p);
    }
}
END_TEST

START_TEST(nested_sets_of_java_are_refused)
{
    refuse("^[a-z&&[^b]]", "nested sets");
    refuse("^[a-z&&def]", "nested sets");
    refuse("^[a-d[m-p]]", "nested sets");
    refuse("^[[\\w][.]]+", "nested sets");
    refuse("^[\\w[^_]]", "nested sets");
    ck_assert(matches("^[a-d][m-p]$", "am"));
    ck_assert(matches("^r&d[[]1]\\&&[a\\[b]$", "r&d[1]&&["));
}
END_TEST

/* ---- Limits --------------------------------------------------------------------------------- */

static const char *longest_name(void)
{
    static char name[250];
    return memset(name, 'a', sizeof name - 1);
}

/* Backtracking would take exponential time. */
START_TEST(nested_repetitions)
{
    ck_assert(!matches("^([a-z]+-?)+[.]eu$", "customer-order-events-for-billing.eu.dlq"));
    ck_assert(!matches("^(a+)+[bc]", longest_name()));
    ck_assert(!matches("^((a*)*|.*)*[bc]", longest_name()));
    ck_assert(matches("^.*a.{200}$", longest_name()));
    ck_assert(matches("^([a-z0-9]+[._-]?){1,60}$", longest_name()));
    ck_assert(matches("^(?!.*[\\w.-]+-changelog$).*", longest_name()));
}
END_TEST

static const char *alternatives(const char *opening, int count)
{
    static char text[70000];
    char *end = stpcpy(stpcpy(text, opening), "none");
    for (int i = 0; i < count; i++)
        end += sprintf(end, "|topic%d", i);
    stpcpy(end, ")$)");
    return text;
}

START_TEST(many_branches)
{
    ck_assert(matches(alternatives("^((", 2500), "topic2499"));
    ck_assert(!matches(alternatives("^((", 2500), "topic2500"));
    ck_assert(!matches(alternatives("^(?!(", 2500), "topic2499"));
    ck_assert(matches(alternatives("^(?!(", 2500), "topic2500"));
    ck_assert(matches("^(?=(?=(?=(?=(?=(?=(?=a)))))))", "a"));
}
END_TEST

static void hits_limit(const char *text, const char *why)
{
    krc_pattern *p;
    ck_assert_int_eq(krc_pattern_new(&p, text, &error), KRC_OK);
    ck_assert_int_eq(krc_pattern_match(p, longest_name(), &error), KRC_E_INVALID);
    ck_assert_msg(strstr(error.message, "cannot tell whether") && strstr(error.message, why), "%s",
                  error.message);
    krc_pattern_free(p);
}

START_TEST(a_limit_is_an_error)
{
    hits_limit("^.*(?=.*(?=.*(?=[bc])))", "match limit exceeded");
    hits_limit("^(a+)+\\1[bc]", "match limit exceeded");
    /* Java finds a match in both, but the DFA would not. */
    hits_limit("^(?:(a+)+[bc]|(?>a|aa)a{248})$", "match limit exceeded");
    hits_limit("^(?:(a+)+[bc]|(?:a|aa)?+a{248})$", "match limit exceeded");
}
END_TEST

START_TEST(invalid_patterns)
{
    refuse("^(", "invalid regular expression \"^(\": missing closing parenthesis");
    refuse("^[a", "missing terminating ]");
    refuse("^a\\", "at end of pattern");
    refuse("^\\y", "unrecognized character");
    refuse("^(((a{1,200}){1,200}){1,200}){1,200}", "too large");
}
END_TEST

static void nothing(void)
{
}

int main(void)
{
    const TTest *const tests[] = {
#ifdef __GLIBC__
        compared_with_the_c_library,
#endif
        typical_patterns,
        extensions,
        patterns_of_java,
        classes_of_java,
        a_pattern_without_a_name_keeps_all_other_matches,
        nested_sets_of_java_are_refused,
        nested_repetitions,
        many_branches,
        a_limit_is_an_error,
        invalid_patterns,
    };
    return run_tests("pattern", tests, sizeof tests / sizeof *tests, nothing, nothing);
}
