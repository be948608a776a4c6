/*
 * Included before a taught program, so that its source stays as it is.  Each configuration begins
 * with the properties in the file that SECURITY names.
 */
#include <krc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { SECURE_WORDS_MAX = 100 };

/* Fills `words` with names and values, and returns their number. */
static inline int read_security(const char **words)
{
    FILE *file = fopen(getenv("SECURITY"), "r");
    char *name, *value;
    int count = 0;
    while (file != NULL && fscanf(file, " %m[^=]=%m[^\n]", &name, &value) == 2) {
        words[count++] = name;
        words[count++] = value;
    }
    return count;
}

static inline krc_config *secure_config_new(void)
{
    const char *words[SECURE_WORDS_MAX];
    krc_config *config = krc_config_new();
    for (int i = 0, count = read_security(words); i < count; i += 2)
        if (krc_config_set(config, words[i], words[i + 1], NULL) < 0)
            abort();
    return config;
}

static inline int secure_open_with(int (*open_with)(krc **, const char *const *, krc_error *),
                                   krc **handle, const char *const *properties, krc_error *error)
{
    const char *words[SECURE_WORDS_MAX] = {0};
    for (int count = read_security(words); *properties != NULL; count++)
        words[count] = *properties++;
    return open_with(handle, words, error);
}

#define krc_config_new secure_config_new
#define krc_open_with(...) secure_open_with(krc_open_with, __VA_ARGS__)
