/*
 * Members of a group count each record exactly once in PostgreSQL, even across its restarts.  totals.h
 * has the handler, and saver/saver.h the loop.
 *
 *     member_postgres TOPIC postgresql://HOST/DB bootstrap.servers=HOST:PORT group.id=GROUP [NAME=VALUE]...
 */
#include "totals.h"

int main(int argc, char **argv)
{
    const char *const own[] = {"batch.merge.records=500", NULL};
    if (argc < 3) {
        fprintf(stderr, "usage: %s TOPIC DATABASE_URL NAME=VALUE...\n", argv[0]);
        return 2;
    }
    return count_records(argv[2], argv[1], own, argv + 3);
}
