/*
 * Tokens from files, commands and a server on a local socket: its requests, and how each of its
 * responses is read.
 */
#include <arpa/inet.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "consumer/config/tls_settings.h"
#include "kafka/security/token_cache.h"
#include "base/curl.h"
#include "tests/support/openssl_queue.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

static struct krc_token_source source;
static struct krc_token token;
static krc_error error;

static void setup(void)
{
    source = (struct krc_token_source){.url_property = "sasl.oauthbearer.token.endpoint.url"};
    tempdir_make();
}

static void teardown(void)
{
    krc_token_free(token.text);
    token.text = NULL;
    tempdir_remove();
}

static void check_got(const char *expected)
{
    krc_token_free(token.text);
    int rc = krc_token_get(&source, &token, &error);
    ck_assert_msg(rc == KRC_OK, "%s", error.message);
    ck_assert_str_eq(token.text, expected);
}

static void check_none(int code, const char *words)
{
    krc_token_free(token.text);
    ck_assert_int_eq(krc_token_get(&source, &token, &error), code);
    ck_assert_ptr_null(token.text);
    ck_assert_msg(strstr(error.message, words) != NULL, "\"%s\" is not in \"%s\"", words,
                  error.message);
}

START_TEST(files)
{
    source.file = tempdir_path("token");
    check_none(KRC_E_NOT_FOUND, source.file);
    tempdir_write_text("token", "a.b-c_d~e+f/0==\r\n");
    check_got("a.b-c_d~e+f/0==");
    tempdir_write_text("token", "a b\n");
    check_none(KRC_E_INVALID, "invalid token from ");
    tempdir_write_text("token", "");
    check_none(KRC_E_INVALID, "invalid token from ");
    tempdir_write("token", "a\0b", 3);
    check_none(KRC_E_INVALID, "line 1 contains a NUL byte");
    source.file = "/dev/zero";
    check_none(KRC_E_TOO_LARGE, "invalid token from /dev/zero: over ");
    source.file = "/";
    check_none(KRC_E_IO, "cannot read the token from /");
}
END_TEST

START_TEST(commands)
{
    source.command = "echo a.b.c";
    check_got("a.b.c");
    source.command = "echo a.b.c; exit 3";
    check_none(KRC_E_REFUSED, "failed with exit status 3");
    source.command = "kill -9 $$";
    check_none(KRC_E_REFUSED, "was killed by signal 9");
    source.command = "yes a";
    check_none(KRC_E_TOO_LARGE, "over 1048576 bytes");
}
END_TEST

static atomic_bool is_cancelled;

static bool was_cancelled(void *arg)
{
    (void)arg;
    return atomic_load(&is_cancelled);
}

/* A command that nobody waits for any more is killed, with its children. */
START_TEST(a_command_that_is_cancelled)
{
    source.command = "sleep 100 | sleep 100";
    source.interrupt.is_asked = was_cancelled;
    atomic_store(&is_cancelled, true);
    check_none(KRC_E_TIMEOUT, "did not end");
    atomic_store(&is_cancelled, false);
}
END_TEST

static void cancel(int number)
{
    (void)number;
    atomic_store(&is_cancelled, true);
}

START_TEST(a_command_that_closes_its_output_and_stays)
{
    signal(SIGUSR1, cancel);
    source.interrupt.is_asked = was_cancelled;
    source.command = "echo abc; exec >&-; sleep 0.2; kill -USR1 $PPID; sleep 1000";
    check_none(KRC_E_TIMEOUT, "did not end");
    signal(SIGUSR1, SIG_DFL);
}
END_TEST

/* If the application ignores SIGCHLD, the exit status is unknown. */
START_TEST(a_command_without_an_exit_status)
{
    signal(SIGCHLD, SIG_IGN);
    source.command = "echo abc";
    ck_assert_int_eq(krc_token_get(&source, &token, &error), KRC_OK);
    ck_assert_str_eq(token.text, "abc");
    signal(SIGCHLD, SIG_DFL);
}
END_TEST

#ifdef KRC_WITH_CURL

/* ---- A server ------------------------------------------------------------------------------ */

#define SECRET "s3cret"
#define NO_TOKEN "cannot get a token from sasl.oauthbearer.token.endpoint.url: "
#define JSON "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: "

static struct {
    int listener;
    pthread_t thread;
    char url[64];
    char request[4096];
    const char *answer;
    enum { CLOSES, WAITS, GOES_ON } then; /* what it does after the answer */
} server;

static bool is_whole(const char *request)
{
    const char *body = strstr(request, "\r\n\r\n"), *len = strstr(request, "Content-Length: ");
    return body != NULL && len != NULL && strlen(body + 4) >= (size_t)atoi(len + 16);
}

static void read_request(int fd)
{
    size_t len = 0;
    ssize_t n;
    while (!is_whole(server.request) &&
           (n = read(fd, server.request + len, sizeof server.request - 1 - len)) > 0) {
        len += (size_t)n;
        server.request[len] = '\0';
    }
}

static void *serve(void *arg)
{
    char block[4096];
    int fd = accept(server.listener, NULL, NULL);
    memset(block, 'a', sizeof block);
    server.request[0] = '\0';
    read_request(fd);
    ssize_t sent = send(fd, server.answer, strlen(server.answer), MSG_NOSIGNAL);
    while (sent >= 0 && server.then == GOES_ON)
        sent = send(fd, block, sizeof block, MSG_NOSIGNAL);
    if (server.then == WAITS)
        while (read(fd, block, sizeof block) > 0)
            ; /* until the other side closes */
    close(fd);
    return arg;
}

static void serve_with(const char *answer, int then)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    setenv("no_proxy", "*", 1);
    server.listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ck_assert_int_eq(bind(server.listener, (struct sockaddr *)&address, size), 0);
    ck_assert_int_eq(listen(server.listener, 1), 0);
    ck_assert_int_eq(getsockname(server.listener, (struct sockaddr *)&address, &size), 0);
    snprintf(server.url, sizeof server.url, "http://127.0.0.1:%d/token", ntohs(address.sin_port));
    server.answer = answer;
    server.then = then;
    ck_assert_int_eq(pthread_create(&server.thread, NULL, serve, NULL), 0);
    source.url = server.url;
    source.client_id = "client";
    source.client_secret = SECRET;
    source.connect_ms = source.response_ms = 60000;
}

static void end_server(void)
{
    pthread_join(server.thread, NULL);
    close(server.listener);
}

static void check_given(const char *answer, int then, const char *expected)
{
    serve_with(answer, then);
    check_got(expected);
    end_server();
}

static void check_refused(const char *answer, int then, int code, const char *words)
{
    serve_with(answer, then);
    check_none(code, words);
    end_server();
    ck_assert_ptr_null(strstr(error.message, SECRET));
}

static void check_asked(const char *line)
{
    ck_assert_msg(strstr(server.request, line) != NULL, "%s is not in:\n%s", line, server.request);
}

START_TEST(requests)
{
    static const char answer[] = JSON "20\r\n\r\n{\"access_token\":\"a\"}";
    check_given(answer, CLOSES, "a");
    ck_assert_int_eq(strncmp(server.request, "POST /token HTTP/1.1\r\n", 22), 0);
    check_asked("\r\nContent-Type: application/x-www-form-urlencoded\r\n");
    check_asked("\r\nAccept: application/json\r\n");
    check_asked("\r\nAuthorization: Basic Y2xpZW50OnMzY3JldA==\r\n");
    ck_assert_str_eq(strstr(server.request, "\r\n\r\n"), "\r\n\r\ngrant_type=client_credentials");
    source.scope = "a b:/\xc3\xa4*-._&";
    check_given(answer, CLOSES, "a");
    ck_assert_str_eq(strstr(server.request, "\r\n\r\n"),
                     "\r\n\r\ngrant_type=client_credentials&scope=a+b%3A%2F%C3%A4*-._%26");
}
END_TEST

/* Expected: the headers of Kafka's clients. */
START_TEST(credentials)
{
    static const char answer[] = JSON "20\r\n\r\n{\"access_token\":\"a\"}";
    serve_with(answer, CLOSES);
    source.client_id = "SOME_RANDOM_LONG_USER_01234";
    source.client_secret = "9Q|0`8i~ute-n9ksjLWb\\50\"AX@UUED5E";
    check_got("a");
    end_server();
    check_asked("\r\nAuthorization: Basic U09NRV9SQU5ET01fTE9OR19VU0VSXzAxMjM0OjlRfDBgOGl+dXRlLW45"
                "a3NqTFdiXDUwIkFYQFVVRUQ1RQ==\r\n");
    serve_with(answer, CLOSES);
    source.client_id = "user!@~'";
    source.client_secret = "secret-(*)!";
    source.encodes = true;
    check_got("a");
    end_server();
    check_asked("\r\nAuthorization: Basic dXNlciUyMSU0MCU3RSUyNzpzZWNyZXQtJTI4KiUyOSUyMQ==\r\n");
}
END_TEST

START_TEST(answers)
{
    check_given(JSON "66\r\n\r\n{\"token_type\":\"Bearer\",\"expires_in\":3599,"
                     "\"access_token\":\"a.b-\\/c\"}",
                WAITS, "a.b-/c");
    check_given("HTTP/1.1 200 OK\r\n\r\n {\"x\":[{\"access_token\":\"no\"}], \"access_token\" : "
                "\"yes\"}",
                CLOSES, "yes");
    check_given("HTTP/1.1 200 OK\r\n\r\n{\"access_token\":\"a\"}<!-- x -->", CLOSES, "a");
    check_given("HTTP/1.1 200 OK\r\n\r\n{\"access_token\":\"a\",\"user\":\"DOM\\john\"}", CLOSES,
                "a");
    check_refused("HTTP/1.1 200 OK\r\n\r\n{\"access_token\":\"a", CLOSES, KRC_E_INVALID,
                  "no access_token");
    check_refused(JSON "2\r\n\r\n{}", CLOSES, KRC_E_INVALID, "has no access_token");
    check_refused(JSON "18\r\n\r\n{\"access_token\":1}", CLOSES, KRC_E_INVALID, "no access_token");
    check_refused(JSON "22\r\n\r\n{\"access_token\":\"a b\"}", CLOSES, KRC_E_INVALID,
                  "invalid token from ");
    check_refused("HTTP/1.1 200 OK\r\n\r\n\1\2\3", CLOSES, KRC_E_INVALID, "no access_token");
    check_refused("220 ready for mail\r\n", CLOSES, KRC_E_IO, NO_TOKEN);
    check_refused("", CLOSES, KRC_E_IO, NO_TOKEN);
    check_refused(JSON "30\r\n\r\n{\"access_token\":\"a\"}", CLOSES, KRC_E_IO, NO_TOKEN);
    check_refused("HTTP/1.1 200 OK\r\n\r\n", GOES_ON, KRC_E_TOO_LARGE, "over 1048576 bytes");
}
END_TEST

START_TEST(refusals)
{
    check_refused("HTTP/1.1 401 Unauthorized\r\n\r\n{\"error\":\"invalid_client\","
                  "\"error_description\":\"no such\\r\\nclient, \\u0027\\u00e4\\u0027\"}",
                  CLOSES, KRC_E_REFUSED,
                  "returned status 401: invalid_client: no such client, '\u00e4'");
    check_refused("HTTP/1.1 400 Bad\r\n\r\n{\"error\":\"invalid_scope\"}", CLOSES, KRC_E_REFUSED,
                  "returned status 400: invalid_scope");
    check_refused("HTTP/1.1 401 No\r\n\r\n{\"error\":\"x\",\"error_description\":\"not " SECRET
                  "!\"}",
                  CLOSES, KRC_E_REFUSED, "returned status 401: x: not [hidden]!");
    check_refused("HTTP/1.1 404 Not Found\r\n\r\n<html>", CLOSES, KRC_E_REFUSED,
                  "returned status 404");
    check_refused("HTTP/1.1 302 Found\r\nLocation: http://127.0.0.1:1/\r\n\r\n", CLOSES,
                  KRC_E_REFUSED, "returned status 302");
    check_refused("HTTP/1.1 503 Busy\r\n\r\n", CLOSES, KRC_E_IO, "returned status 503");
}
END_TEST

START_TEST(a_server_that_does_not_answer)
{
    serve_with("", WAITS);
    source.response_ms = source.connect_ms = 100;
    check_none(KRC_E_TIMEOUT, NO_TOKEN);
    end_server();
    check_none(KRC_E_IO, NO_TOKEN);
}
END_TEST

START_TEST(invalid_urls_and_authorities)
{
    serve_with("", CLOSES);
    source.url = "http://127.0.0.1:port/";
    check_none(KRC_E_INVALID, NO_TOKEN);
    char url[sizeof server.url + 1] = "https";
    strcat(url, server.url + strlen("http"));
    source.url = url;
    ck_assert_int_eq(krc_https_settings_of(&source.tls, NULL, NULL, "", NULL), KRC_OK);
    source.tls.truststore_location = tempdir_path("none");
    check_none(KRC_E_INVALID, "none");
    end_server();
}
END_TEST

/* As HttpJwtRetriever of Kafka 4. */
START_TEST(statuses)
{
    static const int final[] = {400, 401, 403, 404, 407, 409, 415, 501, 505};
    static const int retried[] = {202, 408, 421, 425, 429, 500, 502, 504};
    char answer[64];
    for (size_t i = 0; i < sizeof final / sizeof *final; i++) {
        snprintf(answer, sizeof answer, "HTTP/1.1 %d X\r\n\r\n", final[i]);
        check_refused(answer, CLOSES, KRC_E_REFUSED, "without content");
    }
    for (size_t i = 0; i < sizeof retried / sizeof *retried; i++) {
        snprintf(answer, sizeof answer, "HTTP/1.1 %d X\r\n\r\n", retried[i]);
        check_refused(answer, CLOSES, KRC_E_IO, "without content");
    }
    check_refused("HTTP/1.1 200 OK\r\n\r\n", CLOSES, KRC_E_IO, "status 200 without content");
    check_given("HTTP/1.1 201 Created\r\n\r\n{\"id_token\":\" a \"}", CLOSES, "a");
}
END_TEST

START_TEST(explanations)
{
    char answer[2000];
    check_refused("HTTP/1.1 400 X\r\n\r\n{\"errorCode\":\"E01\",\"errorSummary\":\"a\\u001b[2J\"}",
                  CLOSES, KRC_E_REFUSED, "400: E01: a\\x1b[2J");
    check_refused("HTTP/1.1 502 X\r\n\r\n<html>\n<h1>Bad</h1> <p>gateway</p></html>", CLOSES,
                  KRC_E_IO, "502: Bad gateway");
    check_refused("HTTP/1.1 429 X\r\n\r\n{\"error\":{\"quota\":1}}", CLOSES, KRC_E_IO,
                  "429: {\"error\":{\"quota\":1}}");
    check_refused("HTTP/1.1 401 X\r\n\r\nBasic Y2xpZW50OnMzY3JldA==?", CLOSES, KRC_E_REFUSED,
                  "401: Basic [hidden]?");
    check_refused("HTTP/1.1 200 OK\r\n\r\n{\"error\":\"slow_down\"}", CLOSES, KRC_E_INVALID,
                  "no valid token: slow_down");
    snprintf(answer, sizeof answer, "HTTP/1.1 401 X\r\n\r\n{\"error_description\":\"why %01000d\"}",
             0);
    check_refused(answer, CLOSES, KRC_E_REFUSED, "401: why 000");
    ck_assert_str_eq(error.message + strlen(error.message) - 4, "0...");
    ck_assert_uint_lt(strlen(error.message), 400);
}
END_TEST

/* The server takes one connection: a second request would fail in another way. */
START_TEST(no_request_during_the_backoff)
{
    struct krc_credential credential;
    serve_with("HTTP/1.1 429 X\r\n\r\nslow down", CLOSES);
    source.cache = krc_token_cache_new();
    source.backoff_ms = source.backoff_max_ms = 3600000;
    ck_assert_int_eq(krc_token_cache_get(&source, &credential, &error), KRC_E_IO);
    end_server();
    ck_assert_int_eq(krc_token_cache_get(&source, &credential, &error), KRC_E_IO);
    ck_assert_ptr_nonnull(strstr(error.message, "429: slow down"));
    krc_token_cache_free(source.cache);
}
END_TEST

#else

START_TEST(urls)
{
    source.url = "https://127.0.0.1/";
    source.client_id = source.client_secret = "x";
    check_none(KRC_E_UNSUPPORTED, "libcurl4-openssl-dev");
    ck_assert_int_eq(krc_curl_load(&error), KRC_E_UNSUPPORTED);
}
END_TEST

#endif

int main(void)
{
    const TTest *tests[] = {
        files,
        commands,
        a_command_that_is_cancelled,
        a_command_that_closes_its_output_and_stays,
        a_command_without_an_exit_status,
#ifdef KRC_WITH_CURL
        requests,
        credentials,
        answers,
        refusals,
        a_server_that_does_not_answer,
        invalid_urls_and_authorities,
        statuses,
        explanations,
        no_request_during_the_backoff,
#else
        urls,
#endif
    };
    return run_tests("token", tests, sizeof tests / sizeof *tests, setup, teardown);
}
