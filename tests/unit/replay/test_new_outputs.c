/*
 * A new format and a new target need nothing but their rows.  The format here has a footer, and the
 * target is like a bucket: it cannot truncate, and its objects appear only when they are published.
 * Replays through them are interrupted between each two steps of each commit, and continued.
 */
#include <glob.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "output/output.h"
#include "tests/support/makelog.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

enum { PARTITIONS = 2, BATCHES = 5, PER_BATCH = 2, RECORDS = BATCHES * PER_BATCH };

/* ---- Interruptions ----------------------------------------------------------------------------- */

enum step { SEALING, PREPARING, STORING, PUBLISHING, CONTINUING, STEPS };
enum { KILLED = 10 }; /* plus the step: an exit status */

static int steps_left; /* until the interruption; 0: there is none */
static bool kills;     /* else the step fails */

static int before(enum step step, krc_error *error)
{
    if (steps_left == 0 || --steps_left > 0)
        return KRC_OK;
    if (kills)
        _exit(KILLED + (int)step);
    return krc_fail(error, KRC_E_IO, "%d", KILLED + (int)step);
}

/* ---- The format: a line for each value, and then "end COUNT" ----------------------------------- */

static int write_line(struct krc_encoder *e, const struct krc_record *record,
                      enum krc_timestamp_type type, krc_error *error)
{
    (void)type;
    KRC_TRY(krc_stream_begin(&e->stream, record->offset, error));
    build_append(&e->stream.plain, record->value.data, record->value.len);
    build_append(&e->stream.plain, "\n", 1);
    ++*(int *)e->state;
    return krc_stream_spill(&e->stream, error);
}

static int write_footer(struct krc_encoder *e, const struct krc_origin *origin, krc_error *error)
{
    char footer[32];
    int *count = e->state, len = snprintf(footer, sizeof footer, "end %d\n", *count);
    KRC_TRY(before(SEALING, error));
    ck_assert_int_eq(origin->account.delivered, *count);
    *count = 0;
    return krc_buffer_append(&e->stream.plain, footer, (size_t)len, error);
}

static const struct krc_encoder_ops footed = {.format = {.name = "footed"},
                                              .extension = ".footed",
                                              .state_size = sizeof(int),
                                              .write_record = write_line,
                                              .seal = write_footer};

/* ---- The target: an object is in memory, then in uploads/, then in out/ ------------------------ */

static void close_bucket(struct krc_storage *storage)
{
    (void)storage;
}

static glob_t find(const char *pattern)
{
    glob_t found = {0};
    int rc = glob(tempdir_path("%s", pattern), 0, NULL, &found);
    ck_assert(rc == 0 || rc == GLOB_NOMATCH);
    return found;
}

static size_t count(const char *pattern)
{
    glob_t found = find(pattern);
    size_t n = found.gl_pathc;
    globfree(&found);
    return n;
}

static int check_empty(const struct krc_target *target, krc_error *error)
{
    return count("out/*") == 0 ? KRC_OK
                               : krc_fail(error, KRC_E_MISMATCH, "%s has objects", target->path);
}

static int open_object(struct krc_file *file, krc_error *error)
{
    ck_assert(file->length == 0 && file->mode == KRC_FILE_WHOLE);
    file->state = calloc(1, sizeof(struct krc_buffer));
    return file->state == NULL ? krc_fail_nomem(error, 1) : KRC_OK;
}

static void close_object(struct krc_file *file, bool abandons)
{
    (void)abandons;
    if (file->state != NULL)
        krc_buffer_free(file->state);
    free(file->state);
}

static int write_object(struct krc_file *file, struct krc_bytes bytes, krc_error *error)
{
    file->length += (int64_t)bytes.len;
    return krc_buffer_append(file->state, bytes.data, bytes.len, error);
}

static int upload(const struct krc_target *target, struct krc_file *files, krc_error *error)
{
    char path[KRC_FILE_NAME_MAX + 16];
    (void)target, (void)error;
    for (const struct krc_file *file = files; file != NULL; file = file->next) {
        const struct krc_buffer *bytes = file->state;
        snprintf(path, sizeof path, "uploads/%s", file->name);
        tempdir_write(path, bytes->data, bytes->len);
    }
    return KRC_OK;
}

static void complete(const char *name)
{
    (void)rename(tempdir_path("uploads/%s", name), tempdir_path("out/%s", name));
    ck_assert_int_eq(access(tempdir_path("out/%s", name), F_OK), 0);
}

static int complete_all(const struct krc_target *target, struct krc_file *files, krc_error *error)
{
    (void)target, (void)error;
    for (const struct krc_file *file = files; file != NULL; file = file->next)
        complete(file->name);
    return KRC_OK;
}

static int recover(const struct krc_target *target, krc_file_fn *judge, void *arg, krc_error *error)
{
    glob_t uploads = find("uploads/*");
    (void)target;
    for (size_t i = 0; i < uploads.gl_pathc; i++) {
        char name[KRC_FILE_NAME_MAX];
        snprintf(name, sizeof name, "%s", krc_last_part(uploads.gl_pathv[i]));
        int fate = judge(arg, name, error);
        ck_assert(fate == KRC_FILE_COMMITTED || fate == KRC_FILE_UNCOMMITTED);
        if (fate == KRC_FILE_COMMITTED)
            complete(name);
        else
            ck_assert_int_eq(unlink(uploads.gl_pathv[i]), 0);
    }
    globfree(&uploads);
    return KRC_OK;
}

static int open_bucket(struct krc_target *target, krc_error *error)
{
    static const struct krc_storage_ops ops = {
        .close = close_bucket, .begin = open_object, .write = write_object, .end = close_object};
    target->scratch = target->path;
    return krc_storage_new(&target->storage, sizeof *target->storage, &ops, target->path, error);
}

static const struct krc_target_ops bucket = {.open = open_bucket,

                                             .check_empty = check_empty,
                                             .recover = recover,

                                             .prepare = upload,
                                             .publish = complete_all};

/* ---- Their rows; the linker puts this in the place of output/formats.c ------------------------- */

extern const struct krc_encoder_ops krc_raw_encoder;
extern const struct krc_target_ops krc_directory_target;
static const struct krc_encoder_ops *encoder;
static const struct krc_target_ops *target;

static int prepare(const struct krc_target *t, struct krc_file *files, krc_error *error)
{
    KRC_TRY(before(PREPARING, error));
    KRC_TRY(target->prepare(t, files, error));
    return before(STORING, error);
}

static int publish(const struct krc_target *t, struct krc_file *files, krc_error *error)
{
    KRC_TRY(before(PUBLISHING, error));
    KRC_TRY(target->publish(t, files, error));
    KRC_TRY(target->publish(t, files, error)); /* it may be repeated */
    return before(CONTINUING, error);
}

int test_kind_of(struct krc_output_kind *kind, const krc_config *config,
                 const krc_replay_options *options,
                 krc_error *error) __asm__("__wrap_krc_output_kind_of");

int test_kind_of(struct krc_output_kind *kind, const krc_config *config,
                 const krc_replay_options *options, krc_error *error)
{
    static const struct krc_output_compression none = {"none", "", KRC_NONE, 0};
    static struct krc_target_ops interrupted;
    (void)config, (void)options, (void)error;
    interrupted = *target;
    interrupted.prepare = prepare;
    interrupted.publish = publish;
    *kind = (struct krc_output_kind){"",      &krc_whole_sink, &encoder->format,
                                     encoder, &interrupted,    &none};
    return KRC_OK;
}

/* ---- Replays ----------------------------------------------------------------------------------- */

/* Each partition commits twice alone, and then with the other one.  Returns 0, or KILLED + step. */
static int replay(void)
{
    static const struct krc_replay_partition partitions[PARTITIONS] = {
        {"t", 0, KRC_EARLIEST, KRC_NO_END}, {"t", 1, KRC_EARLIEST, KRC_NO_END}};
    char out[512];
    krc_error error;
    snprintf(out, sizeof out, "%s", tempdir_path("out"));
    krc_replay_options options = {
        .to = out, .partitions = partitions, .partition_count = PARTITIONS};
    krc_config *config = krc_config_new();
    ck_assert_int_eq(krc_config_add_log_dir(config, tempdir_path("data"), &error), KRC_OK);
    ck_assert_int_eq(krc_config_set(config, "offset.store.file", tempdir_path("krc.db"), &error),
                     0);
    ck_assert_int_eq(krc_config_set(config, "commit.interval.bytes", "72", &error), KRC_OK);
    int rc = krc_replay(config, &options, &error);
    krc_config_free(config);
    int status = rc == KRC_OK ? 0 : (int)strtol(error.message, NULL, 10);
    ck_assert_msg(rc == KRC_OK || status >= KILLED, "%s", error.message);
    return status;
}

static int replay_interrupted(int steps)
{
    int status;
    pid_t child = kills ? fork() : 0;
    if (child == 0) {
        steps_left = steps;
        status = replay();
        steps_left = 0;
        if (kills)
            _exit(status);
        return status;
    }
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert(WIFEXITED(status));
    return WEXITSTATUS(status);
}

/* A file is whole, and has the offsets from `next` on; returns the one after them. */
static int check_file(const char *name, int next)
{
    char wanted[256] = "", path[512];
    int len = 0, first = next;
    snprintf(path, sizeof path, "out/%s", name);
    struct krc_buffer file = tempdir_read(path);
    ck_assert_int_eq(strtol(name + strlen("t-0."), NULL, 10), first);
    while ((size_t)len < file.len && file.data[len] == 'v' && next < RECORDS)
        len += sprintf(wanted + len, "v%d\n", next++);
    if (encoder == &footed)
        sprintf(wanted + len, "end %d\n", next - first);
    build_append(&file, "", 1);
    ck_assert_str_eq((const char *)file.data, wanted);
    krc_buffer_free(&file);
    return next;
}

static int64_t stored_offset(int partition)
{
    struct krc_store *store;
    struct krc_stored row = {0};
    krc_error error;
    if (access(tempdir_path("krc.db"), F_OK) != 0)
        return 0; /* a run that fails before its first commit leaves nothing */
    ck_assert_int_eq(krc_store_open(&store, tempdir_path("krc.db"), KRC_STORE_EXISTING, &error), 0);
    ck_assert_int_ge(krc_store_load(store, "default", "t", partition, &row, &error), 0);
    krc_store_close(store);
    return row.offset;
}

/* Readers see each record at most once, and only committed ones.  Returns how many. */
static int check_visible(void)
{
    int records = 0;
    for (int partition = 0; partition < PARTITIONS; partition++) {
        char pattern[64];
        int next = 0;
        snprintf(pattern, sizeof pattern, "out/t-%d.*%s", partition, encoder->extension);
        glob_t found = find(pattern);
        for (size_t i = 0; i < found.gl_pathc; i++)
            next = check_file(strrchr(found.gl_pathv[i], '/') + 1, next);
        globfree(&found);
        ck_assert_int_le(next, stored_offset(partition));
        records += next;
    }
    return records;
}

static void make_logs(void)
{
    make_setup();
    tempdir_mkdir("out");
    tempdir_mkdir("uploads");
    tempdir_mkdir("data/t-1");
    for (int64_t i = 0; i < BATCHES; i++)
        make_plain(i * PER_BATCH, PER_BATCH);
    tempdir_write("data/t-1/00000000000000000000.log", make_bytes.data, make_bytes.len);
    make_segment(0);
}

static void interrupt_everywhere(void)
{
    int seen[STEPS] = {0};
    for (int steps = 1, status = KILLED; status != 0; steps++) {
        make_logs();
        status = replay_interrupted(steps);
        ck_assert(status == 0 || (status >= KILLED && status < KILLED + STEPS));
        if (status != 0)
            seen[status - KILLED]++;
        check_visible();
        ck_assert_int_eq(replay(), 0);
        ck_assert_int_eq(check_visible(), PARTITIONS * RECORDS);
        ck_assert_uint_eq(count("out/t-*"), PARTITIONS * 3); /* the same files, and no others */
        ck_assert_uint_eq(count("uploads/*"), 0);
        make_teardown();
    }
    for (int step = encoder == &footed ? SEALING : PREPARING; step < STEPS; step++)
        ck_assert_int_ge(seen[step], 5);
}

static void check_pair(const struct krc_encoder_ops *of_encoder,
                       const struct krc_target_ops *of_target)
{
    encoder = of_encoder;
    target = of_target;
    kills = true;
    interrupt_everywhere();
    kills = false;
    interrupt_everywhere();
}

START_TEST(a_new_format_in_a_new_target)
{
    check_pair(&footed, &bucket);
}
END_TEST

START_TEST(a_new_format_in_a_directory)
{
    check_pair(&footed, &krc_directory_target);
}
END_TEST

START_TEST(an_appendable_format_in_a_new_target)
{
    check_pair(&krc_raw_encoder, &bucket);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_new_format_in_a_new_target, a_new_format_in_a_directory,
                                  an_appendable_format_in_a_new_target};
    return run_tests("replay: new outputs", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
