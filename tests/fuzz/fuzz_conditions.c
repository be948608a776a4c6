/*
 * A line of conditions, separated by tabs; then a value.
 *
 * The search accepts exactly the texts that krc_json_copy accepts, unless one is an envelope.  A field
 * equals the text that krc prints for it, and a search for times finds the same scalars.
 */
#include "output/condition_check.h"
#include "output/selection.h"
#include "tests/fuzz/fuzz.h"
#include "util/cleanup.h"

static const struct krc_topic_partition place = {.topic = "t"};

static void ignore_note(void *, enum krc_kind, const char *, const char *)
{
}

static void check_printed_text(struct krc_field_finder *finder, int path)
{
    KRC_AUTO(krc_arena_free) struct krc_arena arena = {0};
    struct krc_operand operand;
    struct krc_bytes text;
    krc_error error;
    must(krc_finder_text(finder, path, &text, &error) == KRC_OK);
    if (text.data == NULL)
        return;
    text.data = (const uint8_t *)krc_arena_text(&arena, text);
    must(krc_operand_read(&operand, text, &arena, &error) == KRC_OK);
    must(krc_field_equals(krc_finder_field(finder, path), &operand, &finder->found.scratch,
                          &error) == 1);
}

static bool is_valid_json(struct krc_bytes text)
{
    KRC_AUTO(krc_buffer_free) struct krc_buffer copy = {0};
    return krc_json_copy(&copy, text, NULL) == 1;
}

static void check_fields(const struct krc_paths *paths, const struct krc_record *record)
{
    struct krc_paths of_times = *paths;
    KRC_AUTO(krc_finder_close) struct krc_field_finder strict;
    KRC_AUTO(krc_finder_close) struct krc_field_finder loose;
    krc_error error;
    of_times.reads_times = true;
    krc_finder_open(&strict, paths, NULL);
    krc_finder_open(&loose, &of_times, NULL);
    krc_finder_move(&strict, &place, record);
    krc_finder_move(&loose, &place, record);
    bool is_valid = is_valid_json(record->value);
    bool may_be_envelope = memmem(record->value.data, record->value.len, "\"schema\"", 8) != NULL;
    for (int i = 0; i < paths->count; i++) {
        int state = krc_finder_find(&strict, i, &error);
        must(state >= 0);
        check_printed_text(&strict, i);
        if (paths->list[i].count == 0 || paths->list[i].root != KRC_PATH_VALUE ||
            paths->list[i].item_depth > 0)
            continue;
        must(is_valid == (state != KRC_FIELD_IS_UNREADABLE) || (may_be_envelope && !is_valid));
        must(krc_finder_find(&loose, i, &error) == state || !is_valid);
        if (is_valid && state == KRC_FIELD_HAS_VALUE)
            must(krc_time_of_field(krc_finder_field(&loose, i)) ==
                 krc_time_of_field(krc_finder_field(&strict, i)));
    }
}

static void apply(struct krc_selection *selection, const struct krc_record *record)
{
    KRC_AUTO(krc_finder_close) struct krc_field_finder finder;
    struct krc_condition_check *texts = krc_selection_text_check(selection);
    krc_error error;
    krc_finder_open(&finder, krc_selection_paths(selection), NULL);
    krc_finder_move(&finder, &place, record);
    (void)fuzz_succeeded(krc_selection_check_wording(selection, &error), &error);
    must(krc_condition_check_record(texts, &finder, &error) == KRC_OK);
    (void)fuzz_succeeded(krc_condition_check_refuse(texts, &error), &error);
    (void)fuzz_succeeded(krc_select_by_fields(selection, &finder, &error), &error);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    KRC_AUTO_PTR(krc_config_free) krc_config *config = krc_config_new();
    const struct krc_field_decoder_owner owner = {config, .note = ignore_note};
    struct krc_cursor in = krc_cursor(data, size);
    const struct krc_bytes line = fuzz_until(&in, '\n');
    struct krc_selection *selection;
    krc_error error;
    for (struct krc_cursor all = krc_cursor(line.data, line.len); krc_left(&all) > 0;) {
        const struct krc_bytes part = fuzz_until(&all, '\t');
        KRC_AUTO_PTR(free) char *text = strndup((const char *)part.data, part.len);
        must(krc_selection_add(config, (&(struct krc_filter_term){"where", text}), 1, &error) ==
             KRC_OK);
    }
    const struct krc_record record = {.value = fuzz_take(&in, krc_left(&in))};
    if (fuzz_succeeded(krc_selection_new(&selection, &owner, NULL, &error), &error) &&
        selection != NULL && record.value.len > 0) {
        apply(selection, &record);
        check_fields(krc_selection_paths(selection), &record);
    }
    krc_selection_free(selection);
    return 0;
}
