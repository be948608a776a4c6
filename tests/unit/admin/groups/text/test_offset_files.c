/*
 * Offset files as spreadsheets, editors and other tools write them.
 */
#include <stdlib.h>
#include <string.h>

#include "admin/committed.h"
#include "tests/support/run.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define HEADER "group,topic,partition,offset\n"

/* The offsets as CSV, or the error. */
static const char *read_bytes(const char *text, size_t len, const char *group)
{
    static char seen[1024];
    krc_error error;
    krc_committed_list *list = krc_committed_list_new();
    FILE *out = fmemopen(seen, sizeof seen, "w");
    if (krc_committed_parse(list, text, len, group, &error) < 0)
        fprintf(out, "refused: %s", error.message);
    else
        ck_assert(krc_committed_write_csv(list, true, false, out));
    ck_assert_int_eq(fclose(out), 0);
    krc_committed_list_free(list);
    return seen;
}

static const char *read_text(const char *text, const char *group)
{
    return read_bytes(text, strlen(text), group);
}

static const char *const same_offset[] = {
    "billing,orders,0,12345",
    "billing , orders, 0, 12345,\n",
    "billing\xc2\xa0, \"orders\" ,0,12345\r\r",
    "group;topic;partition;offset\r\nbilling;orders;0;12345\r\n",
    "sep=;\nbilling;orders;0;12.345\n;;;\n",
    "billing\torders\t0\t12\xe2\x80\xaf"
    "345\n",
    "billing orders 0 12345\n",
    "```csv\nbilling,orders,0,12345\n```\n",
    "billing:orders:0:12345\n",
    "billing,orders,0.0,\"12,345\"\n",
    "billing;orders;0,00;12'345,00\n",
    "Offsets of 3 May\n\n# checked\nbilling,orders,0,12345\n# billing,orders,1,7\n",
    "Offsets,,,\nExported,2026-05-03 12:30:45,,5\" disk\n,,,\n" HEADER "billing,orders,0,12345\n",
    ",Lag,Committed Offset,Partition ID,Topic Name,Consumer Group,Note\n"
    "0,7,12345,0,orders,billing\n",
    "# " HEADER "billing,orders,0,12345\n\xef\xbb\xbf" HEADER,
    "| group | topic | partition | offset |\n|---|:--|--|--|\n| billing | orders | 0 | 12345 |\n",
    "\nConsumer group 'billing' has no active members.\n\n"
    "GROUP    TOPIC   PARTITION  CURRENT-OFFSET  LOG-END-OFFSET  LAG  CONSUMER-ID  HOST\n"
    "billing  orders  0          12345           12350           5    -            -\n"
    "billing  orders  1          -               3               -    -            -\n"
    "\nConsumer group 'idle' has no active members.\n",
    "GROUP TOPIC PARTITION COMMITTED NOTE\nbilling orders 0 12345 beyond the end\n",
    "[{\"group_id\":\"billing\",\"topic\":\"orders\",\"partition\":0,\"offset\":12345}]",
    "{\"Group\":\"billing\",\"Topic\":\"orders\",\"Partition\":\"0\",\"Offset\":\"12345\"}",
    "{'group':'billing','topic':'orders','partition':0.0,'offset':12345.0,'leader_epoch':-1}",
    "// of "
    "Monday\n[]\n[{'group':'billing','topic':'orders','partition':0,'offset':12345,'committed':"
    "true}]",
    "{'data':[{'consumer_group_id':'billing','topic_name':'orders','partition_id':0,"
    "'current_offset':12345,'log_end_offset':12350}]}",
    "{'groupId':'billing','topics':[{'topic':'orders','partitions':[{'partition':0,"
    "'committedOffset':12345}]}]}",
};

START_TEST(ordinary_forms_give_the_same_offset)
{
    for (size_t i = 0; i < COUNT(same_offset); i++) {
        const char *got = read_text(same_offset[i], NULL);
        ck_assert_msg(strcmp(got, "billing,orders,0,12345\n\n") == 0, "%s\ngives %s",
                      same_offset[i], got);
    }
}
END_TEST

START_TEST(utf16_is_read)
{
    static const char text[] = "\xff\xfe"
                               "b\0\xfc\0r\0o\0\t\0t\0\t\0"
                               "0\0\t\0"
                               "5\0\r\0\n\0";
    ck_assert_str_eq(read_bytes(text, sizeof text - 1, NULL), "b\xc3\xbcro,t,0,5\n\n");
}
END_TEST

static const char *const refusals[][2] = {
    {"orders,0,12,345\n", "the offset may have a separator of thousands"},
    {"orders,0,5,100\norders,1,1234,9\n", "the last field something else"},
    {"orders,0,5\norders,1,12,345\n", "line 2, column 1: 4 fields; without a header"},
    {"billing,orders,0,12,345\n", "if a number has a separator of thousands"},
    {HEADER "billing,orders,0,12,345\n", "5 fields, but the header has 4; if a number"},
    {"orders,0,12.345\n", "it may have decimals or thousands"},
    {"orders;0;12.000\n", "it may have decimals or thousands"},
    {"orders;0;12,345\n", "it may have decimals or thousands"},
    {"orders,0,1.23457E+11\n", "it may have been rounded"},
    {"orders,0,9007199254740993.0\n", "it may have been rounded"},
    {"orders,0,12.5\n", "\"12.5\" is not a valid offset"},
    {"orders;0;1.234,567\n", "is not a valid offset"},
    {HEADER "billing,orders,0,\n", "\"\" is not a valid offset"},
    {HEADER ",orders,0,5\n", "empty group name"},
    {HEADER "billing,orders,0,5\nTotal,,,5\n", "line 3, column 8"},
    {"orders,0,5\norders,1,7\nTotal,1,12\n", "line 3, column 1: \"Total\" has the sum"},
    {HEADER "#NAME?,orders,0,5\n", "a spreadsheet's error"},
    {"b\xfcro,orders,0,5\n", "is not UTF-8, but in an encoding such as Windows-1252"},
    {"orders;1;7\norders,0,5\norders,2,5\n", "line 1, column 1: 1 fields"},
    {"orders.1.7\norders,0,5\n", "line 1, column 1: 1 fields"},
    {"Thema,Versatz,Teil\norders,5,0\n", "\"Versatz\" is not a valid partition"},
    {"Gruppe;Topic;Partition;Offset\nbilling;orders;0;5\n", "\"Gruppe\" may be one"},
    {"topic,partition,log-end-offset\norders,0,5\n", "the header has no column \"offset\""},
    {"TOPIC PARTITION CURRENT-OFFSET NEW-OFFSET\norders 0 5 7\n", "both \"CURRENT-OFFSET\" and"},
    {"GROUP TOPIC PARTITION OFFSET\nmy group orders 0 5\n", "5 fields, but the header has 4"},
    {"0,orders,0,5\n1,orders,1,6\n", "may be the number of the row"},
    {"0,1,2\norders,0,5\n", "line 1, column 1: these may be the numbers of the columns"},
    {"0,1,2,3\nbilling,orders,0,5\n", "the numbers of the columns"},
    {"Group: billing\ntopic,partition,offset\norders,0,5\n", "line 1 may name a group"},
    {"PK\3\4", "save the sheet as CSV"},
    {"{'cg_group':'billing','topic':'t','partition':0,'offset':5}", "\"cg_group\" may be one"},
    {"{'name':'billing','offsets':[{'topic':'t','partition':0,'offset':5}]}", "\"name\" may be"},
    {"{'billing':[{'topic':'t','partition':0,'offset':5}]}", "\"topic\" is missing"},
    {"{'groupId':'a','group_name':'b','topic':'t','partition':0,'offset':5}", "both \"groupId\""},
    {"{'topic':'t','partition':0,'offset':12.345}", "it may have decimals"},
    {"{'group':'b\xfcro','topic':'t','partition':0,'offset':5}", "is not UTF-8"},
};

START_TEST(ambiguous_forms_are_refused)
{
    for (size_t i = 0; i < COUNT(refusals); i++) {
        const char *got = read_text(refusals[i][0], NULL);
        ck_assert_msg(strstr(got, "refused: ") == got && strstr(got, refusals[i][1]) != NULL,
                      "%s\ngives %s", refusals[i][0], got);
    }
}
END_TEST

START_TEST(a_named_group_settles_the_group)
{
    ck_assert_str_eq(read_text("b\xfcro,t,0,5\n", "g"), "g,t,0,5\n\n");
    ck_assert_str_eq(read_text("topic,partition,offset,Comment\nt,0,5,hi\n", NULL),
                     "default,t,0,5\n\n");
    ck_assert_str_eq(read_text("Gruppe;Topic;Partition;Offset\nb;t;0;5\n", "g"), "g,t,0,5\n\n");
}
END_TEST

START_TEST(odd_names_survive_an_export)
{
    static const char *const exports[] = {
        "g,\"0\",12,345\n\n", "g,\"7\",12,345\n\n",      "g,2024,0,5\n\n",
        "\"#g\",t,0,5\n\n",   "\" g\",t,0,5\n\n",        "\"g\xc2\xa0\",t,0,5\n\n",
        "a;b;1;2,t,0,5\n\n",  "group,partition,0,5\n\n", "\"0\",1,2,3\n\n"};
    for (size_t i = 0; i < COUNT(exports); i++)
        ck_assert_str_eq(read_text(exports[i], NULL), exports[i]);
    ck_assert_str_eq(read_text(HEADER "g,7,12,345\n", NULL), exports[1]);
    const char *dashes = "'group,'topic,partition,offset\n\"'-\",\"'-\",0,5\n\n";
    ck_assert_str_eq(read_text("-,-,0,5\n\n", NULL), dashes);
    ck_assert_str_eq(read_text(dashes, NULL), dashes);
    const char *totals = "g,A,0,5\ng,\"Total\",0,5\ng,total,0,5\n\n";
    ck_assert_str_eq(read_text(totals, NULL), totals);
}
END_TEST

START_TEST(columns_are_limited)
{
    char text[512] = "t,0,5";
    memset(text + strlen(text), ',', 400);
    ck_assert_str_eq(read_text(text, "g"), "g,t,0,5\n\n");
    text[strlen(text)] = 'x';
    ck_assert_ptr_nonnull(strstr(read_text(text, "g"), "column 406: too many fields"));
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        ordinary_forms_give_the_same_offset, utf16_is_read,
        ambiguous_forms_are_refused,         a_named_group_settles_the_group,
        odd_names_survive_an_export,         columns_are_limited,
    };
    return run_tests("offset files", tests, COUNT(tests), NULL, NULL);
}
