/*
 * A plain consumer, which assigns a partition and polls.  `make footprint` checks what it links, and
 * `make check-size` how large it is.
 */
#include <err.h>
#include <krc.h>
#include <stdio.h>
#include <stdlib.h>

int main(void)
{
    krc *consumer;
    krc_error error = {.message = "out of memory"};
    krc_config *config = krc_config_new();
    if (config == NULL ||
        krc_config_set(config, "bootstrap.servers", getenv("BROKERS"), &error) < 0 ||
        krc_config_set(config, "batch.merge.records", "500", &error) < 0 ||
        krc_open(&consumer, config, &error) < 0 ||
        krc_assign(consumer, "orders", 0, KRC_EARLIEST, KRC_NO_END, &error) < 0)
        errx(1, "%s", error.message);

    for (krc_batch *batch; !krc_ended(consumer); krc_release(batch)) {
        if (krc_poll(consumer, 1000, &batch) < 0)
            errx(1, "%s", krc_last_error(consumer)->message);
        for (struct krc_event event; krc_event_next(consumer, &event) == 1;)
            if (event.type == KRC_EVENT_NOTE)
                warnx("%s", event.message);
            else if (event.type != KRC_EVENT_CAUGHT_UP)
                errx(3, "%s", event.message);
        for (struct krc_record r; batch != NULL && krc_next(batch, &r) == 1;)
            printf("%.*s\n", (int)r.value.len, r.value.data ? (const char *)r.value.data : "");
        if (fflush(stdout) != 0 || ferror(stdout))
            err(1, "cannot write");
    }
    krc_close(consumer);
    krc_config_free(config);
}
