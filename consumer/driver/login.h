/*
 * Gets credentials for the connections of a client, one at a time, and renews them before they
 * expire.  krc_login_run blocks, so the loop calls it in another thread.
 */
#ifndef KRC_CONSUMER_DRIVER_LOGIN_H
#define KRC_CONSUMER_DRIVER_LOGIN_H

#include "consumer/driver/identity.h"
#include "kafka/cluster/cluster.h"

struct krc_login;

/*
 * Creates a login.  `identity` and `cluster` must outlive it, and it always uses the current
 * `*identity`.  Free the login even after an error.
 */
int krc_login_new(struct krc_login **login, struct krc_client_identity *const *identity,
                  struct krc_cluster *cluster, krc_error *error) KRC_MUST_USE;
void krc_login_free(struct krc_login *login); /* NULL is fine */

/*
 * Returns true if a connection is waiting for credentials, or a renewal is due.  Then call
 * krc_login_run, followed by krc_login_end.
 */
bool krc_login_begin(struct krc_login *login);
void krc_login_run(struct krc_login *login);
void krc_login_end(struct krc_login *login);

/* Call it instead of krc_login_run and krc_login_end if no thread could be started. */
void krc_login_fail(struct krc_login *login, const krc_error *error);

/* When to call krc_login_begin at the latest. */
int64_t krc_login_deadline(const struct krc_login *login);

/*
 * Cancels the login for a connection that has closed.  `conn` is NULL if the whole client is
 * closing.  `login` may be NULL.
 */
void krc_login_cancel(struct krc_login *login, const struct krc_conn *conn);

/* Records that a broker has refused the credential with this id. */
void krc_login_refused(struct krc_login *login, uint64_t id);

#endif
