/* The member in C for test_faults.py: member URL TOPIC PROPERTY=VALUE...  It checks no result. */
#include "examples/saver/saver.h"
#include "examples/service.h"

static void save_batch(saver *s, krc_batch *batch, void *unused)
{
    static const char *const updates[] = {"UPDATE counters SET n = n + $1 WHERE id = 1",
                                          "UPDATE counters SET n = n + $1 WHERE id = 2",
                                          "UPDATE counters SET n = n + $1 WHERE id = 3"};
    struct krc_batch_info info;
    krc_batch_info(batch, &info);
    for (struct krc_record record; krc_next(batch, &record) == 1;)
        saver_execute(s, "INSERT INTO saved (at, part) VALUES ($2, $1)",
                      SAVER_VALUES(saver_integer(info.partition), saver_integer(record.offset)));
    for (int i = 0; i < 3; i++)
        saver_execute(s, updates[i], SAVER_VALUES(saver_integer(info.records)));
    (void)unused;
}

int main(int argc, char **argv)
{
    krc_error error;
    if (argc < 3)
        return 2;
    static struct saver_options options; /* so that nothing leaks */
    options = (struct saver_options){.config = krc_config_new(),
                                     .topics = (const char *[]){argv[2], NULL},
                                     .handle = save_batch,
                                     .stop = &stopped};
#ifndef SAVER_SQLITE
    options.db = PQconnectdb(argv[1]);
#else
    sqlite3_open(argv[1] + strlen("sqlite:///"), &options.db);
#endif
    signal(SIGTERM, on_signal);
    return set_all(options.config, (const char *const *)argv + 3, &error) < 0 ? 2
                                                                              : saver_run(&options);
}
