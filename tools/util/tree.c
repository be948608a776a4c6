/*
 * Removes a directory with all that is below it.
 */
#include "util/tree.h"

#include <ftw.h>
#include <stdio.h>

static int remove_from_tree(const char *path, const struct stat *status, int type, struct FTW *at)
{
    (void)status, (void)type, (void)at;
    (void)remove(path);
    return 0;
}

void krc_remove_tree(const char *path)
{
    enum { OPEN_DIRECTORIES = 8 };
    (void)nftw(path, remove_from_tree, OPEN_DIRECTORIES, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
}
