/*
 * The functions of OpenSSL that krc calls, through pointers.  With KRC_LOAD_OPENSSL the library is
 * loaded at its first use, because linking it costs every process 2 ms and 2 MB.
 */
#ifndef KRC_KAFKA_SECURITY_OPENSSL_FUNCTIONS_H
#define KRC_KAFKA_SECURITY_OPENSSL_FUNCTIONS_H

#include <openssl/macros.h>

#include "base/library.h"

/* Load the version of OpenSSL whose headers krc was compiled with. */
#define KRC_OPENSSL_ABI OPENSSL_MSTR(OPENSSL_SHLIB_VERSION)
#define KRC_OPENSSL_CURE "install OpenSSL " KRC_OPENSSL_ABI " (Debian: libssl" KRC_OPENSSL_ABI ")"
#define KRC_OPENSSL_HOW_TO_LINK \
    "compile krc with -DKRC_LINK_OPENSSL (make: LINK_OPENSSL=1), and link -lssl -lcrypto"

/* A struct member with the name and the type of a function. */
#define KRC_OPENSSL_POINTER(function) __typeof__(function) *(function);

/* These macros build the fields `names` and `linked` of a struct krc_library. */
#define KRC_OPENSSL_NAME(function) #function "\0"
#if defined KRC_LOAD_OPENSSL && !defined KRC_LINK_OPENSSL
#define KRC_OPENSSL_LINKED(FUNCTIONS) NULL
#else
#define KRC_OPENSSL_ADDRESS(function) (void (*)(void))(function),
#define KRC_OPENSSL_LINKED(FUNCTIONS) ((void (*const[])(void)){FUNCTIONS(KRC_OPENSSL_ADDRESS)})
#endif

/* The functions of libcrypto that digest.c calls. */
#define KRC_DIGEST_FUNCTIONS(X) \
    X(CRYPTO_memcmp)            \
    X(ERR_clear_error)          \
    X(ERR_peek_last_error)      \
    X(ERR_reason_error_string)  \
    X(EVP_Digest)               \
    X(EVP_sha256)               \
    X(EVP_sha512)               \
    X(HMAC)                     \
    X(PKCS5_PBKDF2_HMAC)        \
    X(RAND_bytes)

/* The functions that openssl.c calls.  They are looked up in libssl, which loads libcrypto. */
#define KRC_TLS_FUNCTIONS(X)              \
    X(ASN1_INTEGER_get)                   \
    X(ASN1_STRING_get0_data)              \
    X(ASN1_STRING_length)                 \
    X(ASN1_TIME_print)                    \
    X(ASN1_get_object)                    \
    X(BIO_clear_flags)                    \
    X(BIO_ctrl)                           \
    X(BIO_free)                           \
    X(BIO_get_data)                       \
    X(BIO_gets)                           \
    X(BIO_meth_free)                      \
    X(BIO_meth_new)                       \
    X(BIO_meth_set_ctrl)                  \
    X(BIO_meth_set_read)                  \
    X(BIO_meth_set_write)                 \
    X(BIO_new)                            \
    X(BIO_new_mem_buf)                    \
    X(BIO_printf)                         \
    X(BIO_puts)                           \
    X(BIO_s_mem)                          \
    X(BIO_set_data)                       \
    X(BIO_set_flags)                      \
    X(ERR_clear_error)                    \
    X(ERR_peek_last_error)                \
    X(ERR_reason_error_string)            \
    X(EVP_Digest)                         \
    X(EVP_PKCS82PKEY)                     \
    X(EVP_PKEY_free)                      \
    X(EVP_PKEY_get_base_id)               \
    X(EVP_sha1)                           \
    X(GENERAL_NAMES_free)                 \
    X(GENERAL_NAME_print)                 \
    X(OBJ_obj2nid)                        \
    X(OPENSSL_cipher_name)                \
    X(OPENSSL_sk_free)                    \
    X(OPENSSL_sk_insert)                  \
    X(OPENSSL_sk_new_null)                \
    X(OPENSSL_sk_num)                     \
    X(OPENSSL_sk_shift)                   \
    X(OPENSSL_sk_value)                   \
    X(OSSL_LIB_CTX_free)                  \
    X(OSSL_LIB_CTX_new)                   \
    X(OSSL_PROVIDER_load)                 \
    X(OSSL_PROVIDER_unload)               \
    X(PEM_read_bio_PrivateKey)            \
    X(PEM_read_bio_X509_AUX)              \
    X(PKCS12_SAFEBAGS_it)                 \
    X(PKCS12_SAFEBAG_free)                \
    X(PKCS12_SAFEBAG_get0_p8inf)          \
    X(PKCS12_SAFEBAG_get0_pkcs8)          \
    X(PKCS12_SAFEBAG_get0_safes)          \
    X(PKCS12_SAFEBAG_get1_cert)           \
    X(PKCS12_SAFEBAG_get_nid)             \
    X(PKCS12_free)                        \
    X(PKCS12_get0_mac)                    \
    X(PKCS12_item_decrypt_d2i_ex)         \
    X(PKCS12_mac_present)                 \
    X(PKCS12_unpack_authsafes)            \
    X(PKCS12_unpack_p7data)               \
    X(PKCS12_verify_mac)                  \
    X(PKCS7_free)                         \
    X(PKCS8_PRIV_KEY_INFO_free)           \
    X(PKCS8_PRIV_KEY_INFO_it)             \
    X(SSL_CTX_ctrl)                       \
    X(SSL_CTX_free)                       \
    X(SSL_CTX_get0_param)                 \
    X(SSL_CTX_get_cert_store)             \
    X(SSL_CTX_load_verify_file)           \
    X(SSL_CTX_new)                        \
    X(SSL_CTX_sess_set_new_cb)            \
    X(SSL_CTX_set_cert_cb)                \
    X(SSL_CTX_set_cipher_list)            \
    X(SSL_CTX_set_ciphersuites)           \
    X(SSL_CTX_set_client_cert_cb)         \
    X(SSL_CTX_set_default_verify_paths)   \
    X(SSL_CTX_set_options)                \
    X(SSL_CTX_set_verify)                 \
    X(SSL_CTX_use_cert_and_key)           \
    X(SSL_SESSION_free)                   \
    X(SSL_alert_desc_string_long)         \
    X(SSL_check_chain)                    \
    X(SSL_ctrl)                           \
    X(SSL_do_handshake)                   \
    X(SSL_free)                           \
    X(SSL_get0_param)                     \
    X(SSL_get_error)                      \
    X(SSL_get_ex_data)                    \
    X(SSL_get_ex_data_X509_STORE_CTX_idx) \
    X(SSL_get_sigalgs)                    \
    X(SSL_is_init_finished)               \
    X(SSL_new)                            \
    X(SSL_read_ex)                        \
    X(SSL_set_bio)                        \
    X(SSL_set_connect_state)              \
    X(SSL_set_ex_data)                    \
    X(SSL_set_session)                    \
    X(SSL_set_shutdown)                   \
    X(SSL_use_cert_and_key)               \
    X(SSL_write_ex)                       \
    X(TLS_client_method)                  \
    X(X509_NAME_print_ex)                 \
    X(X509_SIG_free)                      \
    X(X509_SIG_get0)                      \
    X(X509_STORE_CTX_get_current_cert)    \
    X(X509_STORE_CTX_get_error)           \
    X(X509_STORE_CTX_get_error_depth)     \
    X(X509_STORE_CTX_get_ex_data)         \
    X(X509_STORE_add_cert)                \
    X(X509_VERIFY_PARAM_set1_host)        \
    X(X509_VERIFY_PARAM_set1_ip_asc)      \
    X(X509_VERIFY_PARAM_set_flags)        \
    X(X509_check_issued)                  \
    X(X509_check_private_key)             \
    X(X509_free)                          \
    X(X509_get0_notAfter)                 \
    X(X509_get0_notBefore)                \
    X(X509_get_default_cert_dir)          \
    X(X509_get_default_cert_file)         \
    X(X509_get_ext_d2i)                   \
    X(X509_get_issuer_name)               \
    X(X509_get_subject_name)              \
    X(X509_up_ref)                        \
    X(X509_verify_cert_error_string)      \
    X(d2i_PKCS12)                         \
    X(d2i_PKCS8_PRIV_KEY_INFO)            \
    X(d2i_X509)                           \
    X(d2i_X509_SIG)

#endif
