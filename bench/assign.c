/*
 * Assigns and pauses partitions of a cluster that has not answered yet, and closes the consumer:
 *
 *     assign COUNT
 *
 * Half of the partitions belong to one topic; each of the others is a topic of its own.
 */
#include <krc.h>
#include <stdio.h>
#include <stdlib.h>

static int assign(krc *handle, int i, krc_error *error)
{
    char topic[16];
    int32_t partition = i % 2 == 0 ? i / 2 : 0;
    snprintf(topic, sizeof topic, "t%d", i % 2 == 0 ? 0 : i);
    int rc = krc_assign(handle, topic, partition, KRC_EARLIEST, KRC_NO_END, error);
    return rc < 0 ? rc : krc_pause(handle, topic, partition);
}

int main(int argc, char **argv)
{
    krc *handle = NULL;
    krc_error error = {0};
    krc_config *config = argc == 2 ? krc_config_new() : NULL;
    if (config == NULL)
        return 2;
    int rc = krc_config_set(config, "bootstrap.servers", "127.0.0.1:1", &error);
    if (rc == KRC_OK)
        rc = krc_open(&handle, config, &error);
    for (int i = 0, count = atoi(argv[1]); rc == KRC_OK && i < count; i++)
        rc = assign(handle, i, &error);
    if (rc < 0)
        fprintf(stderr, "assign: %s: %s\n", krc_code_name(rc), error.message);
    krc_close(handle);
    krc_config_free(config);
    return rc < 0;
}
