/*
 * A member with four workers and timed commits.  With "pause", it pauses the partition of each batch,
 * polls, and resumes it.
 *
 *     pool HOST:PORT TOPIC GROUP RECORDS [pause]
 */
#include <krc.h>

#include "bench/queue.h"

static krc_error error;

static void must(int rc)
{
    if (rc >= 0)
        return;
    fprintf(stderr, "pool: %s: %s\n", krc_code_name(rc), error.message);
    exit(1);
}

static uint64_t process(void *job)
{
    uint64_t sum = 0;
    for (struct krc_record record; krc_next(job, &record) == 1;)
        sum += sum_of(record.offset, record.value.data, record.value.len);
    krc_done(job);
    return sum;
}

/* Returns how many records it has handed out. */
static int64_t dispatch(krc *consumer, int timeout_ms, bool pauses)
{
    krc_batch *batch;
    struct krc_batch_info info;
    must(krc_poll(consumer, timeout_ms, &batch));
    if (batch == NULL)
        return 0;
    krc_batch_info(batch, &info);
    queue_add(batch);
    if (!pauses)
        return info.records;
    must(krc_pause(consumer, info.topic, info.partition));
    int64_t others = dispatch(consumer, 0, pauses);
    must(krc_resume(consumer, info.topic, info.partition));
    return info.records + others;
}

int main(int argc, char **argv)
{
    krc *consumer;
    krc_config *config = argc >= 5 ? krc_config_new() : NULL;
    if (config == NULL)
        return 2;
    must(krc_config_set(config, "bootstrap.servers", argv[1], &error));
    must(krc_config_set(config, "group.id", argv[3], &error));
    must(krc_config_set(config, "enable.auto.commit", "true", &error));
    must(krc_config_set(config, "heartbeat.thread", "true", &error));
    must(krc_open(&consumer, config, &error));
    must(krc_join(consumer, (const char *[]){argv[2]}, 1, &error));
    queue_open();
    for (int64_t left = strtoll(argv[4], NULL, 10); left > 0;)
        left -= dispatch(consumer, 1000, argc > 5);
    queue_close();
    must(krc_leave(consumer, &error));
    krc_close(consumer);
    krc_config_free(config);
    return 0;
}
