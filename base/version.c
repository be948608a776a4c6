/*
 * The version, and the optional parts of the build.
 */
#include <krc.h>

#ifdef KRC_WITH_ISAL
#define ISAL "ISA-L, "
#else
#define ISAL "no ISA-L, "
#endif
#ifdef KRC_WITH_CURL
#define CURL "libcurl"
#else
#define CURL "no libcurl"
#endif
#ifdef KRC_WITH_KERBEROS
#define KERBEROS ", Kerberos"
#else
#define KERBEROS ", no Kerberos"
#endif

const char *krc_version(void)
{
    return KRC_VERSION " (" ISAL CURL KERBEROS ")";
}
