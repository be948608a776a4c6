/*
 * Polls partition 0 of a topic from KRC_STORED to its current end, and prints the values.
 *
 *     onlooker TOPIC NAME VALUE...
 *
 * The program must not acknowledge, commit or even call krc_subscribe.  Each of these calls would make
 * the linker take the code for commits from libkrc.a, which the program must get without them.
 */
#include <krc.h>
#include <stdio.h>

static int fail(krc *consumer, const krc_error *error)
{
    fprintf(stderr, "%s\n", error->message);
    krc_close(consumer);
    return 1;
}

int main(int argc, char **argv)
{
    krc *consumer = NULL;
    krc_error error;
    if (argc < 2)
        return 2;
    if (krc_open_with(&consumer, (const char *const *)argv + 2, &error) < 0 ||
        krc_assign(consumer, argv[1], 0, KRC_STORED, KRC_PRESENT_END, &error) < 0)
        return fail(consumer, &error);
    while (!krc_ended(consumer)) {
        krc_batch *batch = NULL;
        struct krc_record record;
        int rc = krc_poll(consumer, -1, &batch);
        if (rc < 0)
            return fail(consumer, krc_last_error(consumer));
        while (krc_next(batch, &record) == 1)
            printf("%.*s\n", (int)record.value.len, record.value.data);
        if (rc == 1)
            krc_release(batch);
    }
    krc_close(consumer);
    return 0;
}
