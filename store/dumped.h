/* Recognises a store that went through the command .dump of sqlite3. */
#ifndef KRC_STORE_DUMPED_H
#define KRC_STORE_DUMPED_H

#include "base/error.h"

/* For a SQLite file without krc's application id.  If it has a store's tables, fails with
 * KRC_E_STORE and the command that repairs it.  It changes and locks nothing. */
int krc_store_refuse_dumped(const char *path, krc_error *error) KRC_MUST_USE;

#endif
