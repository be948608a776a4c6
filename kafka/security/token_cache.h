/*
 * Shares one token among all connections, clients and registries that get it in the same way.  A
 * configuration and its copies share a cache.  Any thread may call these functions.
 */
#ifndef KRC_KAFKA_SECURITY_TOKEN_CACHE_H
#define KRC_KAFKA_SECURITY_TOKEN_CACHE_H

#include "kafka/security/token.h"

struct krc_token_cache *krc_token_cache_new(void); /* NULL: out of memory */
struct krc_token_cache *krc_token_cache_share(struct krc_token_cache *cache);
/* Drops one reference to the cache, which may be NULL. */
void krc_token_cache_free(struct krc_token_cache *cache);

/*
 * Provides the token from the source's cache.  If it is due for renewal, blocks to get a new token.
 * A token file is read every time.  The caller frees the credential's token.  Returns KRC_OK,
 * KRC_NOT_RENEWED, or an error of krc_token_get.  A retriable error is returned again, without a
 * new request, until the backoff has passed.
 */
int krc_token_cache_get(const struct krc_token_source *source, struct krc_credential *credential,
                        krc_error *error) KRC_MUST_USE;

/* Forgets a token that was refused.  Does not block. */
void krc_token_cache_forget(struct krc_token_cache *cache, uint64_t id);

#endif
