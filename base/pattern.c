/*
 * Matches with PCRE2.  Its usual algorithm backtracks, as Java does, so even ^([a-z]+-?)+[.]eu$ can
 * hit the match limit with an ordinary name.  Its DFA algorithm then decides, which follows all
 * alternatives at once, but knows no back references and has little room for lookarounds.
 */
#include "base/pattern.h"

#define PCRE2_CODE_UNIT_WIDTH 0 /* the names of functions and types include the width */
#include <krc-bindings.h>
#include <pcre2.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/library.h"

/* ---- The library ---------------------------------------------------------------------------- */

#define FUNCTIONS(X)                \
    X(pcre2_code_free_8)            \
    X(pcre2_compile_8)              \
    X(pcre2_dfa_match_8)            \
    X(pcre2_get_error_message_8)    \
    X(pcre2_match_8)                \
    X(pcre2_match_context_create_8) \
    X(pcre2_match_context_free_8)   \
    X(pcre2_match_data_create_8)    \
    X(pcre2_match_data_free_8)      \
    X(pcre2_set_heap_limit_8)       \
    X(pcre2_set_match_limit_8)

#define POINTER(function) __typeof__(function) *(function);
#define NAME(function) #function "\0"
#define ADDRESS(function) (void (*)(void))(function),

static struct {
    FUNCTIONS(POINTER)
} pcre;

static struct krc_library library = {
    .file = "libpcre2-8.so.0",
    .purpose = "PCRE2, which matches regular expressions",
    .cure = "install it (Debian: libpcre2-8-0)",
    .how_to_link = "compile krc with -DKRC_LINK_PCRE2 (make: LINK_PCRE2=1), and link -lpcre2-8",
    .names = FUNCTIONS(NAME),
    .pointers = &pcre,
#if defined KRC_LINK_PCRE2 || !defined __linux__
    .linked = (void (*const[])(void)){FUNCTIONS(ADDRESS)},
#endif
};

/* ---- Patterns ------------------------------------------------------------------------------- */

enum {
    MATCH_LIMIT = 100000, /* the steps that each algorithm may take */
    HEAP_LIMIT_KIB = 1024,
    /* The workspace of the DFA has room for this many ints, and for more with each byte of the pattern. */
    WORKSPACE_BASE = 16384,
    WORKSPACE_PER_BYTE = 12,
};

struct krc_pattern {
    char text[201]; /* its beginning, for messages */
    pcre2_code_8 *code;
    pcre2_match_context_8 *limits;
    pcre2_match_data_8 *match;
    bool suits_dfa;
    size_t workspace_count;
    int workspace[];
};

/* PCRE2 would take these forms for plain characters, and silently match no topic. */
static const struct {
    char gnu[3], pcre[8];
} spellings[] = {
    {"{,", "{0,"}, {"\\<", "[[:<:]]"}, {"\\>", "[[:>:]]"}, {"\\`", "\\A"}, {"\\'", "\\z"}};

/* Translates a class such as Java's \p{Alnum}, and returns its length, or 0 if there is none. */
static size_t respell_class(const char *text, bool is_in_set, char **out)
{
    static const char names[][8] = {"Alnum", "Alpha", "ASCII", "Blank", "Cntrl", "Digit", "Graph",
                                    "Lower", "Print", "Punct", "Space", "Upper", "XDigit"};
    if (strncmp(text, "\\p{", 3) != 0 && strncmp(text, "\\P{", 3) != 0)
        return 0;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        size_t len = strlen(names[i]);
        if (strncmp(text + 3, names[i], len) != 0 || text[3 + len] != '}')
            continue;
        *out = stpcpy(stpcpy(*out, is_in_set ? "[:" : "[[:"), text[1] == 'P' ? "^" : "");
        for (size_t k = 0; k < len; k++)
            *(*out)++ = (char)(names[i][k] | 0x20);
        *out = stpcpy(*out, is_in_set ? ":]" : ":]]");
        return len + 4;
    }
    return 0;
}

/* Returns false for Java's intersections and unions of sets, which PCRE2 takes for plain characters. */
static bool respell(const char *text, char *out)
{
    enum { COUNT = sizeof spellings / sizeof *spellings };
    bool is_in_set = false;
    while (*text != '\0') {
        size_t i = 0, len = respell_class(text, is_in_set, &out);
        if (len == 0 && text[0] == '\\' && text[1] != '\0' && strchr("dDsSwW", text[1]) != NULL) {
            *out++ = text[len++];
            *out++ = text[len++];
        }
        text += len;
        if (len > 0 && is_in_set && *text == '-')
            *out++ = '\\'; /* Java takes it for itself after a class, as in [\w-.] */
        if (len > 0)
            continue;
        while (i < COUNT && (is_in_set || strncmp(text, spellings[i].gnu, 2) != 0))
            i++;
        if (i < COUNT) {
            out = stpcpy(out, spellings[i].pcre);
            text += 2;
            continue;
        }
        if (strncmp(text, "&&", 2) == 0 ||
            (is_in_set && *text == '[' && strchr(":]", text[1]) == NULL))
            return false;
        is_in_set = *text == '[' || (is_in_set && *text != ']');
        if (text[0] == '\\' && text[1] != '\0')
            *out++ = *text++;
        *out++ = *text++;
    }
    *out = '\0';
    return true;
}

static int fail_invalid(const krc_pattern *p, const char *why, krc_error *error)
{
    return krc_fail(error, KRC_E_INVALID, "invalid regular expression \"%s\": %s", p->text, why);
}

struct reason {
    char text[160];
};

static struct reason reason_of(int code)
{
    struct reason reason = {""};
    pcre.pcre2_get_error_message_8(code, (PCRE2_UCHAR8 *)reason.text, sizeof reason.text);
    return reason;
}

static int compile(krc_pattern *p, const char *text, krc_error *error)
{
    size_t size = strlen(text) * sizeof spellings->pcre / 2 + 1, offset;
    char *respelled = malloc(size);
    if (respelled == NULL)
        return krc_fail_nomem(error, size);
    if (!respell(text, respelled)) {
        free(respelled);
        return fail_invalid(p,
                            "Java's nested sets and && are not supported: list the characters in "
                            "one set, or put a backslash before a plain [ or &",
                            error);
    }
    int code;
    p->code = pcre.pcre2_compile_8((PCRE2_SPTR8)respelled, PCRE2_ZERO_TERMINATED, 0, &code, &offset,
                                   NULL);
    free(respelled);
    if (p->code != NULL)
        return KRC_OK;
    return code == PCRE2_ERROR_HEAP_FAILED ? krc_fail_nomem(error, size)
                                           : fail_invalid(p, reason_of(code).text, error);
}

static int prepare_matches(krc_pattern *p, krc_error *error)
{
    p->match = pcre.pcre2_match_data_create_8(1, NULL);
    p->limits = pcre.pcre2_match_context_create_8(NULL);
    if (p->match == NULL || p->limits == NULL)
        return krc_fail(error, KRC_E_NOMEM, "out of memory in PCRE2");
    pcre.pcre2_set_match_limit_8(p->limits, MATCH_LIMIT);
    pcre.pcre2_set_heap_limit_8(p->limits, HEAP_LIMIT_KIB);
    return KRC_OK;
}

/* In an atomic or possessive group, Java takes the first alternative, but the DFA the longest. */
static bool may_have_atomic_group(const char *text)
{
    static const char signs[][4] = {"(?>", "(*", ")*+", ")++", ")?+", "}+"};
    for (size_t i = 0; i < sizeof signs / sizeof *signs; i++)
        if (strstr(text, signs[i]) != NULL)
            return true;
    return false;
}

int krc_pattern_new(krc_pattern **pattern, const char *text, krc_error *error)
{
    KRC_TRY(krc_library_load(&library, error));
    size_t count = WORKSPACE_BASE + WORKSPACE_PER_BYTE * strlen(text);
    krc_pattern *p = malloc(sizeof *p + count * sizeof *p->workspace);
    if (p == NULL)
        return krc_fail_nomem(error, count * sizeof *p->workspace);
    *p = (krc_pattern){.suits_dfa = !may_have_atomic_group(text), .workspace_count = count};
    memcpy(p->text, text, strnlen(text, sizeof p->text - 1));
    int rc = compile(p, text, error);
    if (rc >= 0)
        rc = prepare_matches(p, error);
    if (rc < 0)
        krc_pattern_free(p);
    else
        *pattern = p;
    return rc;
}

void krc_pattern_free(krc_pattern *p)
{
    if (p == NULL)
        return;
    pcre.pcre2_match_data_free_8(p->match);
    pcre.pcre2_match_context_free_8(p->limits);
    pcre.pcre2_code_free_8(p->code);
    free(p);
}

int krc_pattern_match(krc_pattern *p, const char *name, krc_error *error)
{
    PCRE2_SPTR8 subject = (PCRE2_SPTR8)name;
    int rc = pcre.pcre2_match_8(p->code, subject, PCRE2_ZERO_TERMINATED, 0, 0, p->match, p->limits);
    int failure = rc;
    if (rc < PCRE2_ERROR_NOMATCH && p->suits_dfa)
        rc = pcre.pcre2_dfa_match_8(p->code, subject, PCRE2_ZERO_TERMINATED, 0, 0, p->match,
                                    p->limits, p->workspace, p->workspace_count);
    if (rc >= 0 || rc == PCRE2_ERROR_NOMATCH)
        return rc >= 0;
    return krc_fail(
        error, KRC_E_INVALID,
        "cannot tell whether the regular expression \"%s\" matches %s (%s): simplify it", p->text,
        name, reason_of(failure).text);
}

bool krc_pattern_without(const krc_pattern *p, const char *name, char *text, size_t size)
{
    bool is_anchored = strchr(p->text, '|') == NULL;
    int len = snprintf(text, size, is_anchored ? "^(?!\\Q%s\\E$)%s" : "^(?!\\Q%s\\E$).*?(?:%s)",
                       name, p->text + is_anchored);
    return strlen(p->text) < sizeof p->text - 1 && (size_t)len < size;
}

int krc_topic_matches(const char *pattern, const char *topic, krc_error *error)
{
    krc_pattern *p = NULL;
    KRC_TRY(krc_pattern_new(&p, pattern, error));
    int rc = krc_pattern_match(p, topic, error);
    krc_pattern_free(p);
    return rc;
}
