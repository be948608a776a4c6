/*
 * The table of mechanisms, PLAIN, and the links to GSSAPI and AWS_MSK_IAM.
 */
#include "kafka/security/sasl.h"

#include "base/system.h"
#include "kafka/security/iam.h"
#include "kafka/security/kerberos.h"

struct krc_sasl {
    const struct krc_sasl_ops *ops;
    max_align_t state[];
};

/*
 * The only message of PLAIN (RFC 4616):
 *      authorization id, empty; NUL; user name; NUL; password
 *
 * The buffer is reserved first: growing it would leave copies of the password in freed memory.
 */
static int begin_plain(void *state, const struct krc_sasl_login *login, struct krc_buffer *out,
                       krc_error *error)
{
    const char *username = login->settings->username, *password = login->settings->password;
    size_t name_size = strlen(username) + 1, password_len = strlen(password);
    (void)state;
    KRC_TRY(krc_buffer_reserve(out, out->len + 1 + name_size + password_len, error));
    KRC_TRY(krc_buffer_append(out, "", 1, error));
    KRC_TRY(krc_buffer_append(out, username, name_size, error));
    KRC_TRY(krc_buffer_append(out, password, password_len, error));
    return 1;
}

static const struct krc_sasl_ops plain_ops = {.begin = begin_plain};

static int step_gssapi(void *state, struct krc_bytes from_broker, struct krc_buffer *out,
                       krc_error *error)
{
    return krc_gssapi_step(*(struct krc_gssapi **)state, from_broker, out, error);
}

static int begin_gssapi(void *state, const struct krc_sasl_login *login, struct krc_buffer *out,
                        krc_error *error)
{
    *(struct krc_gssapi **)state = *login->context;
    *login->context = NULL;
    return step_gssapi(state, (struct krc_bytes){0}, out, error);
}

static void end_gssapi(void *state)
{
    krc_gssapi_free(*(struct krc_gssapi **)state);
}

static const struct krc_sasl_ops gssapi_ops = {.credential = "ticket from the KDC",
                                               .state_size = sizeof(struct krc_gssapi *),
                                               .begin = begin_gssapi,
                                               .step = step_gssapi,
                                               .end = end_gssapi};

const struct krc_iam_ops *krc_linked_iam;

static int begin_iam(void *state, const struct krc_sasl_login *login, struct krc_buffer *out,
                     krc_error *error)
{
    (void)state;
    KRC_TRY(krc_buffer_append(out, login->token, strlen(login->token), error));
    return 1;
}

static const struct krc_sasl_ops iam_ops = {.credential = "token", .begin = begin_iam};

static const struct {
    const char *name;
    const struct krc_sasl_ops *ops;
} mechanisms[] = {
    [KRC_SASL_PLAIN] = {"PLAIN", &plain_ops},
    [KRC_SASL_SCRAM_SHA_256] = {"SCRAM-SHA-256", &krc_scram_ops},
    [KRC_SASL_SCRAM_SHA_512] = {"SCRAM-SHA-512", &krc_scram_ops},
    [KRC_SASL_OAUTHBEARER] = {"OAUTHBEARER", &krc_oauthbearer_ops},
    [KRC_SASL_GSSAPI] = {"GSSAPI", &gssapi_ops},
    [KRC_SASL_AWS_MSK_IAM] = {"AWS_MSK_IAM", &iam_ops},
};

const char *krc_sasl_name(enum krc_sasl_mechanism mechanism)
{
    return mechanisms[mechanism].name;
}

const char *krc_sasl_credential(enum krc_sasl_mechanism mechanism)
{
    return mechanisms[mechanism].ops->credential;
}

int krc_sasl_begin(struct krc_sasl **sasl, const struct krc_sasl_login *login,
                   struct krc_buffer *out, krc_error *error)
{
    const struct krc_sasl_ops *ops = mechanisms[login->settings->mechanism].ops;
    *sasl = calloc(1, sizeof **sasl + ops->state_size);
    if (*sasl == NULL)
        return krc_fail_nomem(error, sizeof **sasl + ops->state_size);
    (*sasl)->ops = ops;
    return ops->begin((*sasl)->state, login, out, error);
}

int krc_sasl_step(struct krc_sasl *sasl, struct krc_bytes from_broker, struct krc_buffer *out,
                  krc_error *error)
{
    return sasl->ops->step == NULL ? KRC_OK : sasl->ops->step(sasl->state, from_broker, out, error);
}

void krc_sasl_free(struct krc_sasl *sasl)
{
    if (sasl == NULL)
        return;
    if (sasl->ops->end != NULL)
        sasl->ops->end(sasl->state);
    krc_wipe(sasl->state, sasl->ops->state_size);
    free(sasl);
}
