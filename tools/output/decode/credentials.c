/*
 * The properties basic.auth.* and bearer.auth.*, and the headers that they yield.
 */
#include "output/decode/credentials.h"

#include "base/bytes.h"
#include "output/decode/user_info.h"

int krc_credentials_init(struct krc_credentials *c, const krc_config *config, const char *in_url,
                         krc_error *error)
{
    const char *user, *token;
    KRC_TRY(krc_user_info_of(&c->secrets, config, in_url, &user, error));
    KRC_TRY(krc_secret_of(&c->secrets, config, "bearer.auth.token", &token, error));
    c->password = strchr(user, ':') != NULL ? strchr(user, ':') + 1 : user;
    int has_issuer = krc_bearer_init(&c->bearer, config, error);
    KRC_TRY(has_issuer);
    if (has_issuer && *user != '\0')
        return krc_fail(error, KRC_E_INVALID,
                        "a user and bearer.auth.credentials.source are both set: use one of them");
    if (has_issuer || (*user == '\0' && *token == '\0'))
        return KRC_OK;
    if (*user != '\0' && *token != '\0')
        return krc_fail(error, KRC_E_INVALID,
                        "basic.auth.user.info and bearer.auth.token are both set: use one of them");
    if (strpbrk(token, "\r\n") != NULL)
        return krc_fail(error, KRC_E_INVALID, "bearer.auth.token has more than one line");
    return krc_http_authorization(&c->authorization, krc_bytes_of(user), token, error);
}

void krc_credentials_free(struct krc_credentials *c)
{
    krc_secrets_free(&c->secrets);
    krc_bearer_free(&c->bearer);
    krc_buffer_wipe(&c->authorization);
}

int krc_credentials_add(struct krc_credentials *c, struct krc_http_request *request,
                        krc_error *error)
{
    KRC_TRY(krc_bearer_add(&c->bearer, request, &c->authorization, error));
    request->authorization = (char *)c->authorization.data;
    return KRC_OK;
}

bool krc_credentials_are_in(const struct krc_credentials *c, const char *text)
{
    const char *header = (const char *)c->authorization.data;
    return header != NULL && ((*c->password != '\0' && strstr(text, c->password) != NULL) ||
                              strstr(text, strrchr(header, ' ') + 1) != NULL);
}
