/*
 * Sets aside the properties of a file that would change a tool's result.  People borrow an
 * application's file for its login, and do not expect the tool to act as that application.
 */
#include <stdio.h>
#include <string.h>

#include "consumer/config/properties.h"

static bool has_default(const krc_config *config, const char *name)
{
    const struct krc_property_row *row = &krc_property_table[krc_property_find(name)];
    return strcasecmp(krc_config_text(config, name), krc_row_text(row, KRC_ROW_DEFAULT)) == 0;
}

static void note_borrowed(krc_config *config, bool is_first, const char *name)
{
    size_t len = strlen(config->ignored);
    snprintf(config->ignored + len, sizeof config->ignored - len, "%s%s%s",
             !is_first ? ", "
             : len > 0 ? "; "
                       : "",
             is_first ? "these properties apply only as flags or in code, and not from a file: "
                      : "",
             name);
}

int krc_config_borrow(krc_config *config, enum krc_borrower borrower, krc_error *error)
{
    static const char *const names[] = {
        "offset.store.file", /* before group.id, which names its rows */
        "group.id",          "isolation.level",          "auto.offset.reset",
        "commit.to.group",   "allow.auto.create.topics", "exclude.internal.topics"};
    bool is_replay = borrower == KRC_BORROWED_BY_REPLAY, is_first = true;
    for (size_t i = 0; borrower != KRC_NOT_BORROWED && i < sizeof names / sizeof *names; i++) {
        bool is_store = strcmp(names[i], "offset.store.file") == 0;
        bool names_rows =
            strcmp(names[i], "group.id") == 0 && (is_replay || *config->store_file != '\0');
        if (!krc_config_is_from_file(config, names[i]) || (is_store && is_replay))
            continue;
        if (!has_default(config, names[i])) {
            note_borrowed(config, is_first,
                          names_rows ? "group.id (it only names the stored offsets)" : names[i]);
            is_first = false;
        }
        if (!names_rows)
            KRC_TRY(krc_config_unset(config, names[i], error));
    }
    return KRC_OK;
}

bool krc_config_selects_group(const krc_config *config)
{
    return *config->group_id != '\0' && !krc_config_is_from_file(config, "group.id");
}
