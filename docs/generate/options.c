/*
 * Prints docs/reference/options.md from the table of the options of krc-admin.h.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "admin/options.h"

static void put_values(const struct krc_option_row *row)
{
    static const char *const types[] = {[KRC_BY_SETTER] = "set by its own function",
                                        [KRC_SWITCH] = "`true` or `false`",
                                        [KRC_NUMBER] = "a number",
                                        [KRC_TEXT] = "a text",
                                        [KRC_REPEATABLE] = "a text; repeatable"};
    fputs(types[row->type], stdout);
    if (row->type != KRC_NUMBER)
        return;
    printf(" from %" PRId64, row->least);
    if (row->most <= INT32_MAX)
        printf(" to %" PRId64, row->most);
    if (row->default_value > 0)
        printf("; by default %" PRId64, row->default_value);
}

static void put_calls(const char *calls)
{
    for (size_t len; *calls != '\0'; calls += len + strspn(calls + len, ", ")) {
        const char *quote = strncmp(calls, "krc_", 4) == 0 ? "`" : "";
        len = strcspn(calls, ",");
        printf("%s%.*s%s%s", quote, (int)len, calls, quote, calls[len] != '\0' ? ", " : "");
    }
}

int main(void)
{
    puts("# Options of krc-admin.h\n\n"
         "<!-- Generated from tools/admin/option_table.h by `make docs`; do not edit. -->\n\n"
         "A program sets these options with [`krc_options_set`](krc-admin/options.md), and each\n"
         "[call](krc-admin.md) says what they mean for it. A call refuses an option that it does "
         "not use.\n"
         "`krc_admin_plan_large_migration` takes the options of `krc_admin_plan_migration`. A "
         "translation is\n"
         "`krc_admin_translate`, `krc_admin_translate_file` or `krc_admin_translate_text`.\n\n"
         "| option | values | used by |\n|---|---|---|");
    for (int i = 0; i < KRC_OPTION_COUNT; i++) {
        const struct krc_option_row *row = &krc_option_rows[i];
        const char *quote = row->type != KRC_BY_SETTER ? "`" : "";
        printf("| %s%s%s | ", quote, row->name, quote);
        put_values(row);
        fputs(" | ", stdout);
        put_calls(row->calls);
        puts(" |");
    }
    return 0;
}
