/*
 * Opens a consumer with the given properties, and prints "opened" or the error.
 *
 *     open NAME VALUE...
 */
#include <krc.h>
#include <stdio.h>

int main(int argc, char **argv)
{
    krc *consumer = NULL;
    krc_error error = {.message = "out of memory"};
    krc_config *config = krc_config_new();
    int rc = config != NULL ? KRC_OK : KRC_E_NOMEM;
    for (int i = 1; rc >= 0 && i + 1 < argc; i += 2)
        rc = krc_config_set(config, argv[i], argv[i + 1], &error);
    if (rc >= 0)
        rc = krc_open(&consumer, config, &error);
    puts(rc < 0 ? error.message : "opened");
    krc_close(consumer);
    krc_config_free(config);
    return rc < 0;
}
