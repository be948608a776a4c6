/*
 * The macros that make the rows of property_list.h.
 */
#ifndef KRC_CONSUMER_CONFIG_PROPERTY_ROWS_H
#define KRC_CONSUMER_CONFIG_PROPERTY_ROWS_H

/* clang-format off */

/* A row is GROUP, NAME, VALUES, DEFAULT, ..., MEANING.  Without a field, the value is only checked
 * and kept as text (krc_config_text). */
#define P_FIELD(name) .field = offsetof(krc_config, name)
#define P_TEXTS(name, values, standard, words) name "\0" values "\0" standard "\0" words
#define P_PARSED(group, name, values, standard, function, meaning) \
    PROPERTY(group, meaning, P_TEXTS(name, values, standard, ""), .parse = function)
#define P_KEPT(group, name, values, standard, meaning) \
    P_PARSED(group, name, values, standard, NULL, meaning)
#define P_SECRET(group, name, values, meaning) \
    P_PARSED(group, name, values, "", krc_value_secret, meaning)
#define P_TEXT(group, name, values, standard, to, longest, meaning) \
    PROPERTY(group, meaning, P_TEXTS(name, values, standard, ""), krc_value_text, P_FIELD(to), \
             .max = longest)
#define P_NUMBER(group, name, unit, standard, function, to, least, most, meaning) \
    PROPERTY(group, meaning, P_TEXTS(name, unit, standard, ""), function, P_FIELD(to), \
             .min = least, .max = most)
#define P_BYTES(group, name, standard, to, least, most, meaning) \
    P_NUMBER(group, name, "bytes", standard, krc_value_number, to, least, most, meaning)
#define P_MS(group, name, standard, to, least, most, meaning) \
    P_NUMBER(group, name, "milliseconds", standard, krc_value_ms, to, least, most, meaning)
#define P_CHOICE(group, name, values, standard, function, to, words, meaning) \
    PROPERTY(group, meaning, P_TEXTS(name, values, standard, words), function, P_FIELD(to))
#define P_FLAG(group, name, standard, to, meaning) \
    P_CHOICE(group, name, "false, true", standard, krc_value_choice, to, "false true", meaning)
#define P_STORE_TYPE(group, name, to) \
    P_CHOICE(group, name, "PEM, PKCS12, JKS", "", krc_value_choice, to, " PEM PKCS12 JKS", \
             "The type of the file. krc recognises JKS and PKCS12 by their contents.")

/* clang-format on */

#endif
