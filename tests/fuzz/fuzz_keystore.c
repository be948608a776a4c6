/*
 * Any bytes as a JKS or PKCS12 store.  Without the store's password, its MAC is not checked, so
 * that changed bytes reach the entries.
 */
#include <stdlib.h>

#include "kafka/security/openssl_store.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    krc_error error;
    struct krc_keyfile file = {.format =
                                   size > 0 && data[0] == 0xfe ? KRC_FILE_JKS : KRC_FILE_PKCS12};
    struct krc_password none = {.property = "", .text = ""};
    struct krc_password password = {.property = "", .text = "store-secret"};
    if (size == 0 || krc_openssl_load(&error) < 0 ||
        krc_buffer_append(&file.bytes, data, size, &error) < 0)
        return 0;
    for (int i = 0; i < 2; i++) {
        struct krc_store_reader r = {.file = &file,
                                     .password = i == 0 ? &none : &password,
                                     .key_password = &password,
                                     .iterations_left = 10000,
                                     .error = &error};
        if (krc_store_read(&r) == KRC_OK && r.store->count == 0)
            abort();
        krc_key_store_free(r.store);
    }
    krc_keyfile_wipe(&file);
    return 0;
}
