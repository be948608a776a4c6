#include "tests/lives/files.h"

#include <dirent.h>
#include <fnmatch.h>
#include <ftw.h>
#include <stdio.h>
#include <unistd.h>

#include "base/vec.h"

static void add_file(struct files *found, const char *path, DIR *directory, const char *name)
{
    struct stat status;
    if (fstatat(dirfd(directory), name, &status, 0) != 0 ||
        KRC_GROW(found->list, found->count, NULL) < 0)
        violated("cannot list a file: %s", path);
    stpcpy(found->list[found->count].path, path);
    found->list[found->count++].bytes = status.st_size;
}

/* nftw would ask for the status of each entry, which takes much of a life in a bucket. */
static void add_files_below(struct files *found, char path[PATH_BYTES], const char *pattern)
{
    size_t len = strlen(path), fixed = strcspn(pattern, "*?");
    DIR *directory = opendir(path);
    if (directory == NULL)
        return;
    for (const struct dirent *e; (e = readdir(directory)) != NULL;) {
        if (len + 1 + strlen(e->d_name) >= PATH_BYTES || e->d_type == DT_UNKNOWN)
            violated("cannot list a file: %s", e->d_name);
        size_t end = (size_t)(stpcpy(stpcpy(path + len, "/"), e->d_name) - path);
        if (e->d_type == DT_REG && fnmatch(pattern, path, 0) == 0)
            add_file(found, path, directory, e->d_name);
        if (e->d_type == DT_DIR && e->d_name[0] != '.' &&
            strncmp(path, pattern, end < fixed ? end : fixed) == 0)
            add_files_below(found, path, pattern);
    }
    closedir(directory);
}

static int by_path(const void *left, const void *right)
{
    return strcmp(((const struct file *)left)->path, ((const struct file *)right)->path);
}

struct files find_files(const char *pattern)
{
    char directory[PATH_BYTES];
    snprintf(directory, sizeof directory, "%.*s", (int)strcspn(pattern, "*?"), pattern);
    *strrchr(directory, '/') = '\0';
    struct files found = {0};
    add_files_below(&found, directory, pattern);
    if (found.count > 1)
        qsort(found.list, found.count, sizeof *found.list, by_path);
    return found;
}

bool read_file(const char *path, struct krc_strbuf *content)
{
    char block[4096];
    FILE *file = fopen(path, "r");
    if (file == NULL)
        return false;
    while (!feof(file) && !ferror(file))
        krc_build_bytes(content, block, fread(block, 1, sizeof block, file));
    bool is_file = !ferror(file);
    fclose(file);
    return is_file;
}

void write_file(const char *path, struct krc_bytes content)
{
    char directory[PATH_BYTES];
    for (const char *slash = path; (slash = strchr(slash + 1, '/')) != NULL;) {
        snprintf(directory, sizeof directory, "%.*s", (int)(slash - path), path);
        mkdir(directory, 0755);
    }
    FILE *file = fopen(path, "w");
    if (file == NULL || fwrite(content.data, 1, content.len, file) < content.len ||
        fclose(file) != 0)
        violated("cannot write a file: %s", path);
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *place)
{
    (void)status, (void)type, (void)place;
    return remove(path);
}

void remove_tree(const char *path)
{
    nftw(path, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

bool lacks_carried_file(const char *topic, int partition)
{
    char path[PATH_BYTES];
    struct krc_strbuf commit = {0};
    snprintf(path, sizeof path, ARCHIVE "/_krc/commits/%s-%d/*/???", topic, partition);
    struct files commits = find_files(path); /* their names count down */
    char *end = commits.count > 0 && read_file(commits.list->path, &commit)
                    ? strstr(krc_built(&commit), "\",\"carried\":true")
                    : NULL;
    bool is_lacking = false;
    if (end != NULL) {
        *end = '\0';
        snprintf(path, sizeof path, ARCHIVE "/%s", strrchr(krc_built(&commit), '"') + 1);
        is_lacking = access(path, F_OK) != 0;
    }
    krc_strbuf_free(&commit);
    free(commits.list);
    return is_lacking;
}
