/*
 * consumer PATH: prints all records as krc read -f '%p %o %s\n' does, and exits as it does.  It links
 * libkrc.a, and has the code of archives only with -DUSE_ARCHIVES.
 */
#include <krc.h>
#include <stdio.h>

/* 1: something was lost, or may be. */
static int print_all(krc *consumer)
{
    struct krc_batch_info info;
    struct krc_record record;
    struct krc_event event;
    krc_batch *batch;
    int rc = 0, has_lost = 0;
    while (rc >= 0 && !krc_ended(consumer)) {
        if ((rc = krc_poll(consumer, 1000, &batch)) == 1)
            krc_batch_info(batch, &info);
        while (rc == 1 && krc_next(batch, &record) == 1) {
            printf("%d %lld ", (int)info.partition, (long long)record.offset);
            if (record.value.len > 0)
                fwrite(record.value.data, 1, record.value.len, stdout);
            putchar('\n');
        }
        krc_release(batch);
        while (krc_event_next(consumer, &event) == 1)
            if (event.type != KRC_EVENT_CAUGHT_UP && event.type != KRC_EVENT_NOTE)
                has_lost = fprintf(stderr, "%s\n", event.message) > 0;
    }
    return rc < 0 ? rc : has_lost;
}

int main(int argc, char **argv)
{
    krc *consumer = NULL;
    krc_error error = {.message = "usage: consumer PATH"};
    struct krc_partition p;
#ifdef USE_ARCHIVES
    krc_use_archives();
#endif
    krc_config *config = krc_config_new();
    int rc = argc == 2 && config != NULL ? krc_config_set(config, "log.dirs", argv[1], &error) : -1;
    if (rc >= 0)
        rc = krc_open(&consumer, config, &error);
    for (size_t i = 0; rc >= 0 && krc_source_partition(consumer, i, &p); i++)
        rc = krc_assign(consumer, p.topic, p.partition, KRC_EARLIEST, KRC_NO_END, &error);
    if (rc >= 0 && (rc = print_all(consumer)) < 0)
        error = *krc_last_error(consumer);
    if (rc < 0)
        fprintf(stderr, "%s\n", error.message);
    krc_close(consumer);
    krc_config_free(config);
    return rc < 0 ? 1 : 3 * rc;
}
