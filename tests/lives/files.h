/*
 * The archives as files in the working directory.  A bucket keeps its objects there, too.
 */
#ifndef KRC_TESTS_LIVES_FILES_H
#define KRC_TESTS_LIVES_FILES_H

#include "base/strbuf.h"
#include "tests/lives/life.h"

#define ARCHIVE "archive"
#define COPY "copy"

enum { PATH_BYTES = 200 };

/* In a large archive, krc is told that it has so many files for each real one. */
enum { LARGE_SCALE = 5000 };

struct files {
    struct file {
        char path[PATH_BYTES];
        int64_t bytes;
    } *list; /* sorted; free it */
    size_t count;
};

/* `pattern`: as for fnmatch, with a directory before its first star.  A star also matches slashes. */
struct files find_files(const char *pattern);

/* Appends the content.  False: there is no such file. */
bool read_file(const char *path, struct krc_strbuf *content);
void write_file(const char *path, struct krc_bytes content); /* with its directories */
void remove_tree(const char *path);

/* Whether the partition's newest commit carries a file that does not exist by itself. */
bool lacks_carried_file(const char *topic, int partition);

/* ---- damage.c ---- */

/* By how far a command must look to see it. */
enum damage { NO_DAMAGE, MISSING_RECORDS, HIDDEN_DAMAGE };

enum damage damage_archive(void);
void lose_metadata(void);

/* In a directory.  False: there is none. */
bool move_segment_away(char path[PATH_BYTES]);
void move_segment_back(const char *path);

enum damage copy_archive_in_part(void);

/* ---- bucket.c: replaces base/http_session.c ---- */

#define BUCKET "s3://lake/"

void bucket_open(void);

#endif
