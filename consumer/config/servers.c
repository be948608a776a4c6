/* Parses lists of brokers: [LISTENER://]HOST[:PORT], separated by commas. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/names.h"
#include "consumer/config/config.h"

enum { DEFAULT_PORT = 9092 };

/* An entry of the list; `host` is without brackets. */
struct entry {
    const char *text, *host, *port;
    size_t len, host_len;
};

static int refuse(const struct entry *entry, krc_error *error, const char *why)
{
    return krc_fail(error, KRC_E_INVALID, "bootstrap.servers: invalid entry \"%.*s\": %s",
                    (int)entry->len, entry->text, why);
}

/* Returns whether the entry is an IPv6 address without brackets, in which a port cannot be told
 * from the address. */
static bool is_bare_address(const struct entry *entry)
{
    const char *colon = memchr(entry->text, ':', entry->len);
    return strspn(entry->text, "0123456789abcdefABCDEF:.") >= entry->len && colon != NULL &&
           memchr(colon + 1, ':', entry->len - (size_t)(colon + 1 - entry->text)) != NULL;
}

/* Finds the host and the port. */
static int split(struct entry *entry, krc_error *error)
{
    if (is_bare_address(entry))
        return refuse(entry, error, "put an IPv6 address in brackets: [::1]:9092");
    bool bracketed = entry->text[0] == '[';
    entry->host = entry->text + bracketed;
    entry->host_len = strspn(entry->host, bracketed ? KRC_NAME_LETTERS ":%" : KRC_NAME_LETTERS);
    const char *rest = entry->host + entry->host_len, *end = entry->text + entry->len;
    if (bracketed && (rest == end || *rest++ != ']'))
        return refuse(entry, error, "use [ADDRESS]:PORT");
    if (entry->host_len == 0)
        return refuse(entry, error, "no host; use HOST:PORT");
    if (entry->host_len > KRC_HOST_NAME_MAX)
        return refuse(entry, error, "the host name is too long");
    entry->port = NULL;
    if (rest == end)
        return KRC_OK;
    if (*rest != ':')
        return refuse(entry, error, "use HOST:PORT");
    entry->port = rest + 1;
    return KRC_OK;
}

/* The port, or an error. */
static int parse_port(const struct entry *entry, krc_error *error)
{
    if (entry->port == NULL)
        return DEFAULT_PORT;
    size_t left = (size_t)(entry->text + entry->len - entry->port);
    bool is_number = left > 0 && left <= 5 && strspn(entry->port, "0123456789") >= left;
    long port = is_number ? strtol(entry->port, NULL, 10) : 0;
    if (port < 1 || port > KRC_PORT_MAX)
        return refuse(entry, error, "the port must be from 1 to 65535");
    return (int)port;
}

static int take(struct entry *entry, krc_server_fn *each, void *arg, krc_error *error)
{
    char host[KRC_HOST_NAME_MAX + 1];
    KRC_TRY(split(entry, error));
    int port = parse_port(entry, error);
    if (port < 0)
        return port;
    snprintf(host, sizeof host, "%.*s", (int)entry->host_len, entry->host);
    return each == NULL ? 0 : each(arg, host, (uint16_t)port);
}

int krc_parse_servers(const char *text, krc_server_fn *each, void *arg, krc_error *error)
{
    static const char between[] = ", \t\r\n";
    struct entry entry = {.text = text + strspn(text, between)};
    if (strchr(text, '@') != NULL)
        return krc_fail(error, KRC_E_INVALID,
                        "bootstrap.servers must not contain credentials: use HOST:PORT, and set "
                        "sasl.username and sasl.password");
    if (*text != '\0' && *entry.text == '\0')
        return krc_fail(error, KRC_E_INVALID, "bootstrap.servers: no broker in \"%s\"", text);
    for (; *entry.text != '\0'; entry.text += strspn(entry.text, between)) {
        /* Skip the listener name, which Kafka's clients also ignore. */
        size_t listener = strspn(entry.text, KRC_NAME_LETTERS);
        if (strncmp(entry.text + listener, "://", 3) == 0)
            entry.text += listener + 3;
        entry.len = strcspn(entry.text, between);
        int rc = take(&entry, each, arg, error);
        if (rc != 0)
            return rc;
        entry.text += entry.len;
    }
    return KRC_OK;
}
