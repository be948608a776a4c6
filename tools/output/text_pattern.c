/*
 * Matches texts with PCRE2, which is loaded on first use.  It compiles a pattern to machine code where
 * the system allows that.
 */
#include "output/text_pattern.h"

#define PCRE2_CODE_UNIT_WIDTH 0 /* the names of functions and types include the width */
#include <pcre2.h>
#include <stdlib.h>

#include "base/library.h"

#define TEXT_FUNCTIONS(X)           \
    X(pcre2_code_free_8)            \
    X(pcre2_compile_8)              \
    X(pcre2_get_error_message_8)    \
    X(pcre2_jit_compile_8)          \
    X(pcre2_match_8)                \
    X(pcre2_match_context_create_8) \
    X(pcre2_match_context_free_8)   \
    X(pcre2_match_data_create_8)    \
    X(pcre2_match_data_free_8)      \
    X(pcre2_set_heap_limit_8)       \
    X(pcre2_set_match_limit_8)

#define POINTER_TO(function) typeof(function) *(function);
#define NAME_OF(function) #function "\0"
#define ADDRESS_OF(function) (void (*)(void))(function),

static struct {
    TEXT_FUNCTIONS(POINTER_TO)
} pcre2;

static struct krc_library pcre2_library = {
    .file = "libpcre2-8.so.0",
    .purpose = "PCRE2, which matches regular expressions",
    .cure = "install it (Debian: libpcre2-8-0)",
    .how_to_link = "compile krc with -DKRC_LINK_PCRE2 (make: LINK_PCRE2=1), and link -lpcre2-8",
    .names = TEXT_FUNCTIONS(NAME_OF),
    .pointers = &pcre2,
#if defined KRC_LINK_PCRE2 || !defined __linux__
    .linked = (void (*const[])(void)){TEXT_FUNCTIONS(ADDRESS_OF)},
#endif
};

enum { TEXT_STEPS_MAX = 10'000'000, TEXT_HEAP_KIB_MAX = 64 << 10 };

struct krc_text_pattern {
    pcre2_code_8 *code;
    pcre2_match_context_8 *limits;
    /* The state of a match, or NULL while a thread uses it.  Other threads then make their own. */
    _Atomic(pcre2_match_data_8 *) spare;
};

static int fail_in_pcre2(int code, int failure, krc_error *error)
{
    char reason[160] = "";
    if (failure == PCRE2_ERROR_HEAP_FAILED || failure == PCRE2_ERROR_NOMEMORY)
        return krc_fail(error, KRC_E_NOMEM, "out of memory in PCRE2");
    pcre2.pcre2_get_error_message_8(failure, (PCRE2_UCHAR8 *)reason, sizeof reason);
    return krc_fail(error, code, "%s", reason);
}

int krc_text_pattern_new(struct krc_text_pattern **pattern, struct krc_bytes source,
                         krc_error *error)
{
    size_t offset;
    int failure;
    *pattern = NULL;
    KRC_TRY(krc_library_load(&pcre2_library, error));
    struct krc_text_pattern *p = *pattern = calloc(1, sizeof *p);
    if (p == NULL || (p->limits = pcre2.pcre2_match_context_create_8(NULL)) == NULL)
        return krc_fail_nomem(error, sizeof *p);
    pcre2.pcre2_set_match_limit_8(p->limits, TEXT_STEPS_MAX);
    pcre2.pcre2_set_heap_limit_8(p->limits, TEXT_HEAP_KIB_MAX);
    p->code = pcre2.pcre2_compile_8(source.data, source.len,
                                    PCRE2_UTF | PCRE2_MATCH_INVALID_UTF | PCRE2_NEVER_BACKSLASH_C,
                                    &failure, &offset, NULL);
    if (p->code == NULL)
        return fail_in_pcre2(KRC_E_INVALID, failure, error);
    (void)pcre2.pcre2_jit_compile_8(p->code, PCRE2_JIT_COMPLETE);
    return KRC_OK;
}

void krc_text_pattern_free(struct krc_text_pattern *p)
{
    if (p == NULL)
        return;
    pcre2.pcre2_match_data_free_8(p->spare);
    pcre2.pcre2_match_context_free_8(p->limits);
    pcre2.pcre2_code_free_8(p->code);
    free(p);
}

/* Machine code has only a small stack.  If that overflows, the interpreter uses the heap. */
int krc_text_pattern_match(struct krc_text_pattern *p, struct krc_bytes text, krc_error *error)
{
    pcre2_match_data_8 *state = atomic_exchange(&p->spare, NULL);
    if (state == NULL && (state = pcre2.pcre2_match_data_create_8(1, NULL)) == NULL)
        return fail_in_pcre2(KRC_E_NOMEM, PCRE2_ERROR_NOMEMORY, error);
    int rc = pcre2.pcre2_match_8(p->code, text.data, text.len, 0, 0, state, p->limits);
    if (rc == PCRE2_ERROR_JIT_STACKLIMIT)
        rc = pcre2.pcre2_match_8(p->code, text.data, text.len, 0, PCRE2_NO_JIT, state, p->limits);
    if ((state = atomic_exchange(&p->spare, state)) != NULL)
        pcre2.pcre2_match_data_free_8(state);
    return rc >= PCRE2_ERROR_NOMATCH ? rc >= 0 : fail_in_pcre2(KRC_E_TOO_LARGE, rc, error);
}
