/*
 * The metadata of a committed offset, which any program may have written: writing and reading the
 * lineage again must not change it.
 */
#include <stdlib.h>
#include <string.h>

#include "replay/group/lineage.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct krc_lineage lineage, again;
    char *text = strndup((const char *)data, size);
    if (text == NULL)
        return 0;
    krc_lineage_read(&lineage, text);
    free(text);
    text = krc_lineage_write(&lineage);
    if (text == NULL)
        return 0;
    krc_lineage_read(&again, text);
    free(text);
    if (again.count != lineage.count || (lineage.count > 0 && again.is_cut != lineage.is_cut))
        abort();
    for (int i = 0; i < lineage.count; i++)
        if (strcmp(lineage.ownerships[i].sink, again.ownerships[i].sink) != 0 ||
            lineage.ownerships[i].from != again.ownerships[i].from)
            abort();
    return 0;
}
