/*
 * For LD_PRELOAD: counts a program's comparisons of strings, and prints the number at its exit.
 */
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

static atomic_long count;

static int compare(const char *a, const char *b, size_t most)
{
    count++;
    for (size_t i = 0; i < most; i++)
        if (a[i] != b[i] || a[i] == '\0')
            return (unsigned char)a[i] - (unsigned char)b[i];
    return 0;
}

int strcmp(const char *a, const char *b)
{
    return compare(a, b, SIZE_MAX);
}

int strncmp(const char *a, const char *b, size_t most)
{
    return compare(a, b, most);
}

__attribute__((destructor)) static void report(void)
{
    fprintf(stderr, "comparisons %ld\n", atomic_load(&count));
}
