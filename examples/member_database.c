/*
 * Members of a group count each record exactly once, in a SQLite database that they share.  totals.h
 * has the handler, and saver/saver.h the loop.
 *
 *     member_database TOPIC totals.db bootstrap.servers=HOST:PORT group.id=GROUP [NAME=VALUE]...
 */
#define SAVER_SQLITE
#include "totals.h"

int main(int argc, char **argv)
{
    const char *const own[] = {"batch.merge.records=500", NULL};
    if (argc < 3) {
        fprintf(stderr, "usage: %s TOPIC DATABASE NAME=VALUE...\n", argv[0]);
        return 2;
    }
    return count_records(argv[2], argv[1], own, argv + 3);
}
