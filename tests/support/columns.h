/*
 * The rows of a query as one text.
 */
#ifndef KRC_TESTS_COLUMNS_H
#define KRC_TESTS_COLUMNS_H

#include <stdio.h>
#include <string.h>

/* For sqlite3_exec: appends all columns to the text `arg`, separated by blanks. */
static inline int each_column(void *arg, int count, char **values, char **names)
{
    char *text = arg;
    (void)names;
    for (int i = 0; i < count; i++)
        sprintf(text + strlen(text), "%s%s", *text == '\0' ? "" : " ", values[i] ? values[i] : "-");
    return 0;
}

#endif
