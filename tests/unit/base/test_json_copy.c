/*
 * JSON that is put into lines as it is, compared with SQLite's opinion.
 */
#include <check.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "tests/support/run.h"

static struct krc_buffer out;
static krc_error error;

static void begin(void)
{
    out = (struct krc_buffer){0};
}

static void end(void)
{
    krc_buffer_free(&out);
}

/* What a text becomes; NULL: it is not valid. */
static const char *copied(const char *text)
{
    struct krc_bytes bytes = {(const uint8_t *)text, strlen(text)};
    out.len = 0;
    int rc = krc_json_copy(&out, bytes, &error);
    ck_assert_int_ge(rc, 0);
    ck_assert(rc == 1 || out.len == 0);
    ck_assert_int_eq(krc_buffer_append(&out, "", 1, &error), KRC_OK);
    return rc == 1 ? (const char *)out.data : NULL;
}

START_TEST(blanks_between_tokens_go)
{
    static const char *const texts[][2] = {
        {" { \"a b\" : [ 1 , -0.5e+3 , true ] ,\n\t\"\\u00e9\\n\" : null } ",
         "{\"a b\":[1,-0.5e+3,true],\"\\u00e9\\n\":null}"},
        {"\"\xc3\xa9\"", "\"\xc3\xa9\""},
        {" 0 ", "0"},
        {"[ ]", "[]"},
        {"{ }", "{}"},
    };
    static const char *const bad[] = {
        "",        " ",         "tru",    "nulll",    "01",      "1.",    "-",        ".5",    "1e",
        "+1",      "{",         "[1,]",   "{,}",      "{\"a\"}", "{a:1}", "{\"a\":}", "[1 2]", "\"",
        "\"\\x\"", "\"\\u12\"", "\"\n\"", "\"\xff\"", "1 2",     "NaN",   "'a'",      "[1}",   "//",
    };
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        ck_assert_str_eq(copied(texts[i][0]), texts[i][1]);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        ck_assert_msg(copied(bad[i]) == NULL, "%s", bad[i]);
}
END_TEST

START_TEST(depth_is_limited)
{
    char text[1201];
    for (int depth = 499; depth <= 502; depth++) {
        memset(text, '[', (size_t)depth);
        memset(text + depth, ']', (size_t)depth);
        text[2 * depth] = '\0';
        ck_assert_int_eq(copied(text) != NULL, depth <= 500);
    }
}
END_TEST

/* A text with some letters exchanged is valid where SQLite says so, and becomes the same. */
START_TEST(as_sqlite_has_it)
{
    static const char original[] =
        "{\"a\":[1,-2.5e3,{\"b\":null}, \"x\\ty\"],\"c\":true , \"d\":[]}";
    static const char letters[] = "{}[]:,\"\\ 0123-+.eEtnfalsu";
    char text[sizeof original];
    sqlite3 *db;
    sqlite3_stmt *statement;
    int valid = 0;
    ck_assert_int_eq(sqlite3_open(":memory:", &db), SQLITE_OK);
    ck_assert_int_eq(
        sqlite3_prepare_v2(db, "SELECT json(?) WHERE json_valid(?1)", -1, &statement, NULL),
        SQLITE_OK);
    srand(1);
    for (int i = 0; i < 100000; i++) {
        memcpy(text, original, sizeof text);
        for (int changes = rand() % 3; changes >= 0; changes--)
            text[(size_t)rand() % (sizeof text - 1)] =
                letters[(size_t)rand() % (sizeof letters - 1)];
        sqlite3_bind_text(statement, 1, text, -1, SQLITE_STATIC);
        bool is_valid = sqlite3_step(statement) == SQLITE_ROW;
        const char *copy = copied(text);
        ck_assert_msg((copy != NULL) == is_valid, "%s", text);
        if (is_valid)
            ck_assert_str_eq(copy, (const char *)sqlite3_column_text(statement, 0));
        valid += is_valid;
        sqlite3_reset(statement);
    }
    ck_assert_int_gt(valid, 1000);
    sqlite3_finalize(statement);
    sqlite3_close(db);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        blanks_between_tokens_go,
        depth_is_limited,
        as_sqlite_has_it,
    };
    return run_tests("base: copies of JSON", tests, sizeof tests / sizeof *tests, begin, end);
}
