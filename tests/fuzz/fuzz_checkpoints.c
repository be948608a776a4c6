/*
 * A data folder with a valid log, and any texts in the broker's files about it.  The input has the
 * texts of `files`, separated by '|'; an empty one means that the file is missing.
 *
 * Rules: errors are explained; no text makes krc invent, repeat or silently drop a record after the
 * start; the account adds up; names from checkpoints are valid topic names.
 */
#include <krc-bindings.h>

#include "backup/verify/logs.h"
#include "base/findings/findings.h"
#include "base/names.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/build.h"

static const char *const files[] = {
    "log-start-offset-checkpoint",
    "replication-offset-checkpoint",
    "recovery-point-offset-checkpoint",
    "cleaner-offset-checkpoint",
    "meta.properties",
    ".kafka_cleanshutdown",
    "t-0/leader-epoch-checkpoint",
    "t-0/partition.metadata",
};

static const int64_t offsets[] = {2, 3, 4, 5, 8, 9};

static krc_config *make_folder(void)
{
    struct krc_buffer log = {0};
    krc_config *config = krc_config_new();
    for (size_t i = 0; i < COUNT(offsets); i += 2)
        build_plain_batch(
            &log, &(struct build_batch){.base_offset = offsets[i], .leader_epoch = (int32_t)i}, 2);
    fuzz_mkdir("t-0");
    fuzz_write("t-0/00000000000000000002.log", (struct krc_bytes){log.data, log.len});
    krc_buffer_free(&log);
    must(krc_config_set(config, "log.dirs", fuzz_path(""), NULL) == KRC_OK);
    return config;
}

static void check_account(const krc *handle, const int64_t *got, size_t count)
{
    struct krc_position at;
    size_t n = 0;
    must(krc_position(handle, "t", 0, &at) == KRC_OK);
    for (size_t i = 0; i < COUNT(offsets); i++)
        if (offsets[i] >= at.read.from && offsets[i] < at.read.to)
            must(n < count && got[n++] == offsets[i]);
    must(n == count && at.read.delivered == (int64_t)count);
    must(at.read.delivered + at.read.absent + at.read.lost == at.read.to - at.read.from);
}

static void read_log(krc *handle)
{
    int64_t got[COUNT(offsets)];
    size_t count = 0;
    krc_batch *batch;
    int rc;
    must(krc_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END, NULL) == KRC_OK);
    while ((rc = krc_poll(handle, 0, &batch)) == 1) {
        for (struct krc_record record; krc_next(batch, &record) == 1; got[count++] = record.offset)
            must(count < COUNT(got));
        krc_release(batch);
    }
    fuzz_succeeded(rc, krc_last_error(handle));
    check_account(handle, got, count);
}

static void check_finding(void *arg, const struct krc_finding *f)
{
    (void)arg;
    must(f->message[0] != '\0');
}

static bool check_absent(void *arg, const char *topic, int32_t partition)
{
    (void)arg;
    must(krc_is_topic_name(topic, strlen(topic)) && partition >= 0);
    return true;
}

static void verify(const krc *handle)
{
    struct krc_verify_summary summary;
    krc_findings findings = {.only_counts = true, .listener = check_finding};
    krc_error error;
    int rc = krc_verify(handle, "t", 0, &(struct krc_verify_options){.findings = &findings},
                        &summary, &error);
    must(!fuzz_succeeded(rc, &error) || summary.faults > 0 || summary.records == COUNT(offsets));
    krc_findings_add_absent(&findings, handle, check_absent, NULL, KRC_NO_END);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static krc_config *config;
    struct krc_cursor in = krc_cursor(data, size);
    krc *handle;
    krc_error error;
    if (config == NULL)
        config = make_folder();
    for (size_t i = 0; i < COUNT(files); i++) {
        struct krc_bytes text = fuzz_until(&in, '|');
        fuzz_write(files[i], text.len > 0 ? text : (struct krc_bytes){0});
    }
    if (!fuzz_succeeded(krc_open(&handle, config, &error), &error))
        return 0;
    read_log(handle);
    verify(handle);
    krc_close(handle);
    return 0;
}
