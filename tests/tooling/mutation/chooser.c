/*
 * Lets the environment choose the mutant of a command that a script runs.  MUTANT is "FILE NUMBER".
 * Without it, the file that REACHED names gets such a line for each mutant that is reached.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/tooling/mutation/mutant.h"

bool mutant_is_chosen(const char *file, int number, _Atomic char *known)
{
    if (*known != 0)
        return *known == 'y';
    const char *chosen = getenv("MUTANT"), *path = getenv("REACHED");
    char name[300];
    snprintf(name, sizeof name, "%s %d", file, number);
    *known = chosen != NULL && strcmp(chosen, name) == 0 ? 'y' : 'n';
    FILE *reached = chosen == NULL && path != NULL ? fopen(path, "a") : NULL;
    if (reached != NULL) {
        fprintf(reached, "%s\n", name);
        fclose(reached);
    }
    return *known == 'y';
}
