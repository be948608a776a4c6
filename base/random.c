/*
 * Asks the kernel for a random number.
 */
#include "base/random.h"

#include <sys/random.h>
#include <unistd.h>

int krc_random_seed(uint64_t *seed, krc_error *error)
{
    if (getentropy(seed, sizeof *seed) != 0)
        return krc_fail_errno(error, "cannot get a random number from the system");
    return KRC_OK;
}
