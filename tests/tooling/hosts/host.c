/*
 * A program that uses OpenSSL itself, and reads over TLS with krc.  It prints "read" or an error.
 *
 *     host SERVER AUTHORITY
 */
#include <krc.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdio.h>

static int read_a_record(krc *consumer, krc_error *error)
{
    krc_batch *batch = NULL;
    struct krc_record record;
    int rc = krc_assign(consumer, "t", 0, KRC_EARLIEST, KRC_PRESENT_END, error);
    if (rc >= 0 && (rc = krc_poll(consumer, 120000, &batch)) < 0)
        *error = *krc_last_error(consumer);
    return rc == 1 ? krc_next(batch, &record) : rc;
}

int main(int argc, char **argv)
{
    krc *consumer = NULL;
    krc_error error = {.message = "no record"};
    SSL_CTX *own = SSL_CTX_new(TLS_client_method());
    krc_config *config = krc_config_new();
    bool is_ok = argc == 3 && own != NULL && config != NULL &&
                 krc_config_set(config, "bootstrap.servers", argv[1], &error) == KRC_OK &&
                 krc_config_set(config, "security.protocol", "SSL", &error) == KRC_OK &&
                 krc_config_set(config, "ssl.ca.location", argv[2], &error) == KRC_OK;
    is_ok = is_ok && krc_open(&consumer, config, &error) == KRC_OK;
    ERR_print_errors_fp(stdout);
    puts(is_ok && read_a_record(consumer, &error) == 1 ? "read" : error.message);
    krc_close(consumer);
    ERR_print_errors_fp(stdout);
    krc_config_free(config);
    SSL_CTX_free(own);
    return 0;
}
