/*
 * Compares names by their edit distance.
 */
#include "base/nearest.h"

#include <stdint.h>
#include <string.h>

enum { LETTERS = 255 }; /* the rest of longer names is ignored */

static size_t least(size_t a, size_t b)
{
    return a < b ? a : b;
}

/* How many characters to insert, remove, replace, or swap with the next one (Damerau-Levenshtein
 * distance, with at most one edit per character).  0 if `b`, of `len` bytes, starts with `a`. */
static size_t distance(const char *a, const char *b, size_t len)
{
    /* Rows of the distance matrix for the last three characters of `a`. */
    size_t rows[3][LETTERS + 1];
    size_t i = 0;
    if (strlen(a) <= len && memcmp(a, b, strlen(a)) == 0)
        return 0;
    len = least(len, LETTERS);
    for (size_t j = 0; j <= len; j++)
        rows[0][j] = j;
    for (; a[i] != '\0'; i++) {
        const size_t *before = rows[(i + 2) % 3], *above = rows[i % 3];
        size_t *row = rows[(i + 1) % 3];
        row[0] = i + 1;
        for (size_t j = 0; j < len; j++) {
            row[j + 1] = least(above[j] + (a[i] != b[j]), least(above[j + 1], row[j]) + 1);
            if (i > 0 && j > 0 && a[i] == b[j - 1] && a[i - 1] == b[j])
                row[j + 1] = least(row[j + 1], before[j - 1] + 1);
        }
    }
    return rows[i % 3][len];
}

struct krc_nearest krc_nearest(const char *to)
{
    return (struct krc_nearest){.to = to, .distance = SIZE_MAX};
}

void krc_nearest_consider(struct krc_nearest *nearest, const char *name, size_t len)
{
    size_t d = distance(nearest->to, name, len);
    if (d < nearest->distance)
        *nearest = (struct krc_nearest){nearest->to, name, len, d};
}

bool krc_nearest_is_near(const struct krc_nearest *nearest)
{
    size_t letters = strlen(nearest->to);
    return nearest->name != NULL && letters >= 3 && nearest->distance <= letters / 3;
}
