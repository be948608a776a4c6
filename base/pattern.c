/*
 * Compiles a pattern into steps, and matches a name by following all possible steps at once, one
 * character at a time (Thompson's construction).
 */
#include "base/pattern.h"

#include <ctype.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/vec.h"

enum step_type {
    STEP_FORK, /* continue at `to` and at `other`, both relative */
    STEP_SET,  /* match one character of set number `to` */
    STEP_EDGE, /* match an `edge` between two characters */
    STEP_MATCH,
};

struct step {
    uint8_t type;
    char edge; /* '^' '$': start, end of name; '<' '>': of a word; 'b' 'B': at a word edge or not */
    int32_t to, other;
};

struct set {
    uint8_t has[32]; /* one bit for each character */
};

struct krc_pattern {
    struct step *steps;
    size_t count, capacity;
    struct set *sets;
    size_t set_count;
    uint32_t *lists;              /* the memory of the four arrays below */
    uint32_t *now, *next, *stack; /* current steps, next steps, steps to follow */
    uint32_t *seen;               /* the last round in which each step was reached */
    uint32_t round;
};

struct reader {
    struct krc_pattern *pattern;
    const char *at, *text;
    int depth;
    bool ignores_case;
    krc_error *error;
};

static int fail(const struct reader *r, const char *why)
{
    return krc_fail(r->error, KRC_E_INVALID, "invalid regular expression \"%.300s\": %s", r->text,
                    why);
}

static const char unknown_escape[] =
    "unknown escape; supported are \\d \\s \\w \\b \\D \\S \\W \\B, and \\ before punctuation";

/* ---- Steps ---------------------------------------------------------------------------------- */

/* Makes room for `count` steps at `at`; later steps move. */
static int insert(struct reader *r, size_t at, size_t count)
{
    struct krc_pattern *p = r->pattern;
    if (count > KRC_PATTERN_STEPS - p->count)
        return fail(r, "too large after its repetitions are expanded");
    if (p->count + count > p->capacity) {
        size_t capacity = p->count + count + p->capacity / 2 + 16;
        struct step *steps = realloc(p->steps, capacity * sizeof *steps);
        if (steps == NULL)
            return krc_fail_nomem(r->error, capacity * sizeof *steps);
        p->steps = steps;
        p->capacity = capacity;
    }
    memmove(&p->steps[at + count], &p->steps[at], (p->count - at) * sizeof *p->steps);
    p->count += count;
    return KRC_OK;
}

static int put(struct reader *r, size_t at, struct step step)
{
    KRC_TRY(insert(r, at, 1));
    r->pattern->steps[at] = step;
    return KRC_OK;
}

static int append(struct reader *r, enum step_type type, char edge)
{
    return put(r, r->pattern->count, (struct step){.type = (uint8_t)type, .edge = edge});
}

static int put_fork(struct reader *r, size_t at, int32_t to, int32_t other)
{
    return put(r, at, (struct step){.type = STEP_FORK, .to = to, .other = other});
}

static int copy(struct reader *r, size_t from, size_t len)
{
    struct krc_pattern *p = r->pattern;
    KRC_TRY(insert(r, p->count, len));
    memcpy(&p->steps[p->count - len], &p->steps[from], len * sizeof *p->steps);
    return KRC_OK;
}

/* Repeats the steps from `from` on.  `most` is -1: no limit. */
static int repeat(struct reader *r, size_t from, int least, int most)
{
    struct krc_pattern *p = r->pattern;
    int32_t len = (int32_t)(p->count - from);
    if (most == 0 || len == 0) { /* matches the empty string */
        p->count = from;
        return KRC_OK;
    }
    for (int i = 1; i < least; i++)
        KRC_TRY(copy(r, from, (size_t)len));
    if (most < 0)
        KRC_TRY(put_fork(r, p->count, -len, 1));
    if (least == 0)
        KRC_TRY(put_fork(r, from, 1, (int32_t)(p->count - from) + 1));
    int optional = most < 0 ? 0 : most - (least > 0 ? least : 1);
    for (; optional > 0; optional--) { /* a fork lets each optional copy skip to the end */
        KRC_TRY(put_fork(r, p->count, 1, optional * (len + 1)));
        KRC_TRY(copy(r, from + (least == 0), (size_t)len));
    }
    return KRC_OK;
}

/* ---- Sets of characters --------------------------------------------------------------------- */

static void add(struct set *set, int c)
{
    set->has[c / 8] |= (uint8_t)(1 << c % 8);
}

static void invert(struct set *set)
{
    for (size_t i = 0; i < sizeof set->has; i++)
        set->has[i] = (uint8_t)~set->has[i];
}

static bool has(const struct set *set, int c)
{
    return set->has[c / 8] >> c % 8 & 1;
}

static void add_other_cases(struct set *set)
{
    for (int c = 'a'; c <= 'z'; c++)
        if (has(set, c) || has(set, toupper(c))) {
            add(set, c);
            add(set, toupper(c));
        }
}

static int append_set(struct reader *r, const struct set *set)
{
    struct krc_pattern *p = r->pattern;
    KRC_TRY(KRC_GROW(p->sets, p->set_count, r->error));
    p->sets[p->set_count] = *set;
    return put(r, p->count, (struct step){.type = STEP_SET, .to = (int32_t)p->set_count++});
}

static int is_word(int c)
{
    return isalnum(c) || c == '_';
}

static void add_class(struct set *set, int (*is_in)(int c))
{
    for (int c = 1; c < 128; c++)
        if (is_in(c))
            add(set, c);
}

static const char class_letters[] = "dDsSwW";

static void add_letter_class(struct set *set, char c)
{
    struct set class = {{0}};
    add_class(&class, tolower(c) == 'd' ? isdigit : tolower(c) == 's' ? isspace : is_word);
    if (isupper(c))
        invert(&class);
    for (size_t i = 0; i < sizeof class.has; i++)
        set->has[i] |= class.has[i];
}

static int append_class(struct reader *r, char c)
{
    struct set set = {{0}};
    add_letter_class(&set, c);
    return append_set(r, &set);
}

static bool is_letter_class(const char *at)
{
    return at[0] == '\\' && at[1] != '\0' && strchr(class_letters, at[1]) != NULL;
}

static const struct {
    const char *name;
    int (*is_in)(int c);
} classes[] = {{"alnum", isalnum}, {"alpha", isalpha}, {"blank", isblank}, {"cntrl", iscntrl},
               {"digit", isdigit}, {"graph", isgraph}, {"lower", islower}, {"print", isprint},
               {"punct", ispunct}, {"space", isspace}, {"upper", isupper}, {"xdigit", isxdigit}};

/* Parses [:NAME:]. */
static int add_named_class(struct reader *r, struct set *set)
{
    const char *name = r->at + 2, *end = strstr(name, ":]");
    for (size_t i = 0; end != NULL && i < sizeof classes / sizeof *classes; i++)
        if (strlen(classes[i].name) == (size_t)(end - name) &&
            memcmp(classes[i].name, name, (size_t)(end - name)) == 0) {
            add_class(set, classes[i].is_in);
            r->at = end + 2;
            return KRC_OK;
        }
    return fail(r, end == NULL ? "unclosed [" : "unknown character class");
}

/* Parses one character of a set: C, \C, [.C.] or [=C=]. */
static int read_element(struct reader *r, bool takes_hyphen, int *c)
{
    const char *at = r->at;
    if (at[0] == '\0')
        return fail(r, "unclosed [");
    if (at[0] == '\\') {
        if (at[1] == '\0' || isalnum((uint8_t)at[1]))
            return fail(r, unknown_escape);
        *c = (uint8_t)at[1];
        r->at += 2;
        return KRC_OK;
    }
    if (at[0] == '[' && (at[1] == '.' || at[1] == '=')) {
        if (at[2] == '\0' || at[3] != at[1] || at[4] != ']')
            return fail(r, "a collating element must be one character");
        *c = (uint8_t)at[2];
        r->at += 5;
        return KRC_OK;
    }
    if (at[0] == '-' && !takes_hyphen && at[1] != ']')
        return fail(r, "a range without a start");
    *c = (uint8_t)at[0];
    r->at++;
    return KRC_OK;
}

static int add_range(struct reader *r, struct set *set, bool is_first)
{
    int from, to;
    bool is_equivalence = r->at[0] == '[' && r->at[1] == '=';
    KRC_TRY(read_element(r, is_first, &from));
    to = from;
    if (r->at[0] == '-' && r->at[1] != ']' && r->at[1] != '\0') {
        r->at++;
        if ((r->at[0] == '[' && (r->at[1] == ':' || r->at[1] == '=')) || is_letter_class(r->at))
            return fail(r, "a range cannot end with a class");
        KRC_TRY(read_element(r, true, &to));
        if (is_equivalence || to < from)
            return fail(r, "the end of a range is before its start");
    }
    for (int c = from; c <= to; c++)
        add(set, c);
    return KRC_OK;
}

/* Parses [...], after the opening bracket. */
static int read_set(struct reader *r)
{
    struct set set = {{0}};
    bool is_inverse = r->at[0] == '^';
    r->at += is_inverse;
    for (const char *first = r->at; r->at[0] != ']' || r->at == first;) {
        if (is_letter_class(r->at)) {
            add_letter_class(&set, r->at[1]);
            r->at += 2;
            continue;
        }
        bool is_class = r->at[0] == '[' && r->at[1] == ':';
        int rc = is_class ? add_named_class(r, &set) : add_range(r, &set, r->at == first);
        KRC_TRY(rc);
    }
    r->at++;
    if (r->ignores_case)
        add_other_cases(&set);
    if (is_inverse)
        invert(&set);
    return append_set(r, &set);
}

/* ---- Reading -------------------------------------------------------------------------------- */

static int append_char(struct reader *r, char c)
{
    struct set set = {{0}};
    add(&set, (uint8_t)c);
    if (r->ignores_case)
        add_other_cases(&set);
    return append_set(r, &set);
}

/* Parses \C, after the backslash.  Edges cannot be repeated. */
static int read_escape(struct reader *r, bool *repeats)
{
    char c = *r->at;
    if (c == '\0')
        return fail(r, "nothing after the backslash");
    if (c >= '1' && c <= '9')
        return fail(r, "back-references are not supported");
    r->at++;
    if (strchr(class_letters, c) != NULL)
        return append_class(r, c);
    *repeats = strchr("`'<>bB", c) == NULL;
    if (!*repeats)
        return append(r, STEP_EDGE, c == '`' ? '^' : c == '\'' ? '$' : c);
    return isalnum((uint8_t)c) ? fail(r, unknown_escape) : append_char(r, c);
}

static int read_either(struct reader *r);

/* Parses (?i), (?i: or (?:, after the parenthesis.  Returns 1 for (?i), which has no body. */
static int read_option(struct reader *r)
{
    bool ignores_case = strncmp(r->at, "?i", 2) == 0;
    const char *end = r->at + 1 + ignores_case;
    if (*end != ':' && (*end != ')' || !ignores_case))
        return fail(r, "after (? only i and : are supported, as in (?i) and (?:a|b)");
    r->ignores_case |= ignores_case;
    r->at = end + 1;
    return *end == ')';
}

/* Parses (...), after the opening parenthesis. */
static int read_group(struct reader *r, bool *repeats)
{
    bool before = r->ignores_case;
    int rc = *r->at == '?' ? read_option(r) : 0;
    *repeats = rc == 0;
    if (rc != 0)
        return rc < 0 ? rc : KRC_OK;
    if (r->depth == KRC_PATTERN_DEPTH)
        return fail(r, "too many nested (");
    r->depth++;
    KRC_TRY(read_either(r));
    r->depth--;
    r->ignores_case = before;
    if (*r->at != ')')
        return fail(r, "unclosed (");
    r->at++;
    return KRC_OK;
}

static int read_any(struct reader *r)
{
    struct set all;
    memset(&all, 0xFF, sizeof all);
    return append_set(r, &all);
}

/* Parses one element, without its repetition. */
static int read_one(struct reader *r, bool *repeats)
{
    char c = *r->at++;
    *repeats = c != '^' && c != '$';
    switch (c) {
    case '^':
    case '$':
        return append(r, STEP_EDGE, c);
    case '.':
        return read_any(r);
    case '[':
        return read_set(r);
    case '(':
        return read_group(r, repeats);
    case '\\':
        return read_escape(r, repeats);
    case '*':
    case '+':
    case '?':
    case '{':
        return fail(r, "nothing to repeat");
    default:
        return append_char(r, c);
    }
}

enum { REPEATS_MAX = 0x7FFF };

/* Parses a decimal number.  Returns -1 if there are no digits. */
static int read_number(struct reader *r)
{
    int number = -1;
    for (; *r->at >= '0' && *r->at <= '9'; r->at++)
        if (number <= REPEATS_MAX)
            number = (number < 0 ? 0 : number) * 10 + (*r->at - '0');
    return number;
}

/* Parses {N}, {M,N}, {M,} or {,N}. */
static int read_interval(struct reader *r, size_t from)
{
    r->at++;
    int least = read_number(r), most = least;
    if (*r->at == ',') {
        r->at++;
        most = read_number(r);
        if (least < 0 && most >= 0)
            least = 0;
    }
    if (*r->at != '}' || least < 0)
        return fail(r, "after { there must be a number and }, as in {2} or {1,3}");
    r->at++;
    if (most >= 0 && most < least)
        return fail(r, "in {M,N}, N is less than M");
    if (least > REPEATS_MAX || most > REPEATS_MAX)
        return fail(r, "more than 32767 repetitions");
    return repeat(r, from, least, most);
}

/* Parses a run of quantifiers: ++ is +, ?? is ?, and any other combination is *. */
static int read_marks(struct reader *r, size_t from)
{
    char mark = *r->at++;
    for (; *r->at == '*' || *r->at == '+' || *r->at == '?'; r->at++)
        if (*r->at != mark)
            mark = '*';
    return repeat(r, from, mark == '+', mark == '?' ? 1 : -1);
}

static int read_repetitions(struct reader *r, size_t from)
{
    for (;;) {
        char c = *r->at;
        if (c == '*' || c == '+' || c == '?')
            KRC_TRY(read_marks(r, from));
        else if (c == '{')
            KRC_TRY(read_interval(r, from));
        else
            return KRC_OK;
    }
}

static int read_branch(struct reader *r)
{
    while (*r->at != '\0' && *r->at != '|' && (*r->at != ')' || r->depth == 0)) {
        size_t from = r->pattern->count;
        bool repeats;
        KRC_TRY(read_one(r, &repeats));
        if (repeats)
            KRC_TRY(read_repetitions(r, from));
    }
    return KRC_OK;
}

/* Each branch but the last begins with a fork to the next one, and ends with a jump to the end (a
 * fork with both targets the same).  While the end is unknown, the jumps form a list. */
static int read_either(struct reader *r)
{
    struct krc_pattern *p = r->pattern;
    size_t from = p->count;
    int32_t jump = -1;
    KRC_TRY(read_branch(r));
    while (*r->at == '|') {
        int32_t len = (int32_t)(p->count - from);
        KRC_TRY(put_fork(r, from, 1, len + 2));
        KRC_TRY(put_fork(r, p->count, jump, 0));
        jump = (int32_t)p->count - 1;
        from = p->count;
        r->at++;
        KRC_TRY(read_branch(r));
    }
    for (int32_t before; jump >= 0; jump = before) {
        before = p->steps[jump].to;
        p->steps[jump].to = p->steps[jump].other = (int32_t)p->count - jump;
    }
    return KRC_OK;
}

static int finish(struct reader *r)
{
    struct krc_pattern *p = r->pattern;
    KRC_TRY(append(r, STEP_MATCH, 0));
    p->lists = calloc(5 * p->count, sizeof *p->lists);
    if (p->lists == NULL)
        return krc_fail_nomem(r->error, 5 * p->count * sizeof *p->lists);
    p->now = p->lists;
    p->next = p->now + p->count;
    p->seen = p->next + p->count;
    p->stack = p->seen + p->count; /* each step pushes up to two entries */
    return KRC_OK;
}

int krc_pattern_new(krc_pattern **out, const char *text, krc_error *error)
{
    struct krc_pattern *p = calloc(1, sizeof *p);
    if (p == NULL)
        return krc_fail_nomem(error, sizeof *p);
    struct reader r = {.pattern = p, .at = text, .text = text, .error = error};
    int rc = read_either(&r);
    if (rc >= 0)
        rc = finish(&r);
    if (rc < 0)
        krc_pattern_free(p);
    else
        *out = p;
    return rc;
}

void krc_pattern_free(krc_pattern *p)
{
    if (p == NULL)
        return;
    free(p->steps);
    free(p->sets);
    free(p->lists);
    free(p);
}

/* ---- Matching ------------------------------------------------------------------------------- */

/* A position in the name: the characters before and after it, 0 at the ends. */
struct place {
    int before, after;
};

static bool is_edge(char edge, const struct place *at)
{
    bool before = is_word(at->before), after = is_word(at->after);
    switch (edge) {
    case '^':
        return at->before == 0;
    case '$':
        return at->after == 0;
    case '<':
        return !before && after;
    case '>':
        return before && !after;
    default:
        return (before != after) == (edge == 'b');
    }
}

/* Adds to the list all sets that can be reached from a step without a character.  True: the match
 * is complete. */
static bool reach(struct krc_pattern *p, uint32_t first, const struct place *at, uint32_t *list,
                  size_t *count)
{
    size_t depth = 0;
    p->stack[depth++] = first;
    while (depth > 0) {
        uint32_t number = p->stack[--depth];
        const struct step *step = &p->steps[number];
        if (p->seen[number] == p->round)
            continue;
        p->seen[number] = p->round;
        if (step->type == STEP_MATCH)
            return true;
        if (step->type == STEP_SET) {
            list[(*count)++] = number;
        } else if (step->type == STEP_FORK) {
            p->stack[depth++] = number + (uint32_t)step->other;
            p->stack[depth++] = number + (uint32_t)step->to;
        } else if (is_edge(step->edge, at)) {
            p->stack[depth++] = number + 1;
        }
    }
    return false;
}

static void next_round(struct krc_pattern *p)
{
    if (++p->round != 0)
        return;
    memset(p->seen, 0, p->count * sizeof *p->seen);
    p->round = 1;
}

bool krc_pattern_matches(krc_pattern *p, const char *name)
{
    const uint8_t *c = (const uint8_t *)name;
    struct place at = {.after = c[0]};
    size_t count = 0;
    next_round(p);
    while (!reach(p, 0, &at, p->now, &count)) {
        if (*c == '\0')
            return false;
        size_t next_count = 0;
        at = (struct place){.before = c[0], .after = c[1]};
        next_round(p);
        for (size_t i = 0; i < count; i++)
            if (has(&p->sets[p->steps[p->now[i]].to], *c) &&
                reach(p, p->now[i] + 1, &at, p->next, &next_count))
                return true;
        uint32_t *other = p->now;
        p->now = p->next;
        p->next = other;
        count = next_count;
        c++;
    }
    return true;
}
