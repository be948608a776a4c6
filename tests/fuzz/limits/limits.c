/*
 * Builds the inputs of the first table in docs/reference/limits.md, and counts what they cost.
 */
#include <malloc.h>
#include <stdlib.h>

#include "admin/committed.h"
#include "base/json.h"
#include "kafka/groups/assign.h"
#include "kafka/logdir/files.h"
#include "kafka/protocol/api.h"
#include "kafka/records/records.h"
#include "tests/support/build.h"

/* ---- Counting -------------------------------------------------------------------------------- */

static struct cost {
    size_t bytes, steps;
} cost;

void __sanitizer_cov_trace_pc(void);
void __sanitizer_cov_trace_pc(void)
{
    cost.steps++;
}

#define COUNTED(name, size, arguments, ...) \
    void *__real_##name(__VA_ARGS__);       \
    void *__wrap_##name(__VA_ARGS__);       \
    void *__wrap_##name(__VA_ARGS__)        \
    {                                       \
        cost.bytes += (size);               \
        return __real_##name arguments;     \
    }

static size_t growth(void *old, size_t size)
{
    return size > malloc_usable_size(old) ? size - malloc_usable_size(old) : 0;
}

COUNTED(malloc, size, (size), size_t size)
COUNTED(calloc, (count * size), (count, size), size_t count, size_t size)
COUNTED(realloc, growth(old, size), (old, size), void *old, size_t size)
COUNTED(strdup, strlen(text) + 1, (text), const char *text)
COUNTED(strndup, strnlen(text, most) + 1, (text, most), const char *text, size_t most)

/* ---- Inputs of about n bytes ----------------------------------------------------------------- */

static size_t n;
static struct krc_buffer input, part, out;
static struct krc_arena arena;

enum { HONEST, LIES };

static struct krc_bytes bytes_of(const struct krc_buffer *buffer)
{
    return (struct krc_bytes){buffer->data, buffer->len};
}

static void repeat(struct krc_buffer *to, int byte, size_t count)
{
    build_append(to, memset(krc_arena_take(&arena, count), byte, count), count);
}

static void bomb(int codec)
{
    repeat(&part, 0, 16 * n);
    struct build_record record = {.value = bytes_of(&part)};
    build_batch(&input, &(struct build_batch){.codec = codec, .records = &record, .count = 1});
}

static void wrappers(int codec)
{
    repeat(&out, 0, n);
    build_wrapper(&part, 1, 0, 0, codec, bytes_of(&out));
    build_wrapper(&input, 1, 0, 0, codec, bytes_of(&part));
}

static void records(int lies)
{
    int32_t count = 0;
    while (part.len < n)
        build_records(&part, &(struct build_record){.offset_delta = count++}, 1);
    build_batch_of(&input, &(struct build_batch){.last_delta = INT32_MAX - 1}, bytes_of(&part));
    krc_put_be32(input.data + KRC_BATCH_HEADER_V2 - 4, lies ? INT32_MAX : (uint32_t)count);
}

static void headers(int size)
{
    int32_t count = (int32_t)n / size;
    struct krc_header *list = krc_arena_take(&arena, (size_t)count * sizeof *list);
    for (int32_t i = 0; i < count; i++)
        list[i].key = build_text("");
    struct build_record record = {.headers = list, .header_count = count};
    build_batch(&input, &(struct build_batch){.records = &record, .count = 1});
}

/* Fetch, version 4: a topic without a name and partitions has six bytes. */
static void response(int lies)
{
    build_int(&input, 0, 8);
    build_int(&input, lies ? INT32_MAX : (int64_t)n / 6, 4);
    repeat(&input, 0, n / 6 * 6);
}

static void topics(int version)
{
    build_int(&input, version, 2);
    build_int(&input, (int64_t)n / 2, 4);
    repeat(&input, 0, n + 4);
}

static void claims(int partitions)
{
    static const char start[] = "\0\1"
                                "\0\0\0\1\0\1t"
                                "\0\0\0\0"
                                "\0\0\0\1\0\1t";
    build_append(&input, start, sizeof start - 1); /* version, topics, user data, owned topics */
    build_int(&input, (int64_t)n / 4, 4);
    for (int i = 0; i < (int)n / 4; i++)
        build_int(&input, i % partitions, 4);
}

static void line(const char *before, size_t number, const char *after)
{
    char text[64];
    build_append(&input, text, (size_t)sprintf(text, "%s%zu%s\n", before, number, after));
}

static void epochs(int lies)
{
    line("0\n", lies ? INT32_MAX : n / 9, "");
    for (size_t i = 0; i < n / 9; i++)
        line("", 100000 + i, " 0");
}

static void offsets(int highest)
{
    while (input.len < n)
        line("g,t,", (size_t)highest--, ",0");
}

static void text(int letter)
{
    build_append(&input, "{\"a\":", 5);
    repeat(&input, letter, n);
    build_int(&input, 0, 1);
}

static void arrays(int depth)
{
    build_append(&input, "[", 1);
    while (input.len < n) {
        repeat(&input, '[', (size_t)depth);
        build_append(&input, "0", 1);
        repeat(&input, ']', (size_t)depth);
        build_append(&input, ",", 1);
    }
    build_append(&input, "0]", 3);
}

/* ---- Readers --------------------------------------------------------------------------------- */

static int read_batch(void)
{
    struct krc_batch_header header;
    struct krc_records walk;
    KRC_TRY(krc_batch_parse(input.data, input.len, &header, NULL));
    struct krc_codecs *codecs = krc_codecs_new();
    int rc = krc_records_open(&walk, input.data, &header, codecs, n, &out, NULL);
    for (struct krc_record record; rc == KRC_OK && krc_records_next(&walk, &record);)
        continue;
    krc_codecs_free(codecs);
    return rc;
}

static int read_response(void)
{
    struct krc_fetch_response r;
    return krc_response_read(input.data, input.len, &krc_fetch_api, 4, &r, &arena, NULL, NULL);
}

static int read_subscription(void)
{
    struct krc_subscription s;
    return krc_subscription_read(bytes_of(&input), &s, &arena, NULL);
}

/* Returns how many partitions the member gets. */
static int assign(void)
{
    struct krc_assign_member member = {.id = build_text("m")};
    struct krc_assign_topic topic = {build_text("t"), 8};
    struct krc_assignment got;
    KRC_TRY(krc_subscription_read(bytes_of(&input), &member.subscription, &arena, NULL));
    KRC_TRY(krc_group_assign(krc_assignor_find(build_text("cooperative-sticky")), &member, 1,
                             &topic, 1, &got, &arena, NULL));
    return got.topic_count == 1 ? got.topics->partition_count : 0;
}

static int read_epochs(void)
{
    struct krc_epoch_start *list;
    size_t count;
    int rc = krc_epochs_parse((char *)input.data, input.len, &list, &count, NULL);
    free(list);
    return rc;
}

static int read_offsets(void)
{
    krc_committed_list *list = krc_committed_list_new();
    int rc = krc_committed_parse(list, (char *)input.data, input.len, NULL, NULL);
    krc_committed_list_free(list);
    return rc;
}

static int read_value(void)
{
    return krc_json_copy(&out, bytes_of(&input), NULL);
}

static int read_document(void)
{
    struct krc_json *root;
    int rc = krc_json_parse(&root, krc_bytes_of((char *)input.data), NULL);
    krc_json_free(root);
    return rc;
}

/* ---- The table ------------------------------------------------------------------------------- */

enum { SMALL = 64 << 10, TIMES = 16 };

static const struct row {
    const char *name;
    void (*build)(int how);
    int how;
    int (*read)(void);
    int result; /* with the larger input */
} rows[] = {
    {"gzip_bomb", bomb, KRC_GZIP, read_batch, KRC_E_TOO_LARGE},
    {"snappy_bomb", bomb, KRC_SNAPPY, read_batch, KRC_E_TOO_LARGE},
    {"lz4_bomb", bomb, KRC_LZ4, read_batch, KRC_E_TOO_LARGE},
    {"zstd_bomb", bomb, KRC_ZSTD, read_batch, KRC_E_TOO_LARGE},
    {"nested_wrappers", wrappers, KRC_GZIP, read_batch, KRC_E_CORRUPT},
    {"record_count", records, LIES, read_batch, KRC_E_CORRUPT},
    {"tiny_records", records, HONEST, read_batch, KRC_OK},
    {"tiny_headers", headers, 2, read_batch, KRC_OK},
    {"array_count", response, LIES, read_response, KRC_E_CORRUPT},
    {"tiny_elements", response, HONEST, read_response, KRC_E_CORRUPT},
    {"tiny_topics", topics, 0, read_subscription, KRC_OK},
    {"repeated_claims", claims, 8, assign, 8},
    {"epoch_count", epochs, LIES, read_epochs, KRC_E_CORRUPT},
    {"many_epochs", epochs, HONEST, read_epochs, KRC_OK},
    {"many_offsets", offsets, 999999, read_offsets, KRC_OK},
    {"deep_token", text, '[', read_document, KRC_E_CORRUPT},
    {"deep_value", text, '[', read_value, false},
    {"tiny_values", arrays, 0, read_document, KRC_OK},
    {"tiny_arrays", arrays, 10, read_document, KRC_OK},
};

static struct cost measure(const struct row *row, size_t size, int *result)
{
    n = size;
    input.len = part.len = out.len = 0;
    row->build(row->how);
    krc_arena_free(&arena);
    krc_buffer_free(&out);
    cost = (struct cost){0};
    *result = row->read();
    return cost;
}

static bool holds(const struct row *row, size_t per_byte, size_t fixed)
{
    int result;
    const char *fault = "";
    struct cost small = measure(row, SMALL, &result), large = measure(row, TIMES * SMALL, &result);
    if (small.bytes > per_byte * SMALL + fixed || large.bytes > per_byte * n + fixed)
        fault = " FAILED: memory";
    else if (small.steps == 0 || large.steps / TIMES > 2 * small.steps)
        fault = " FAILED: steps";
    else if (result != row->result)
        fault = " FAILED: result";
    printf("%s: result %d, %zu and %zu bytes, %zu and %zu steps%s\n", row->name, result,
           small.bytes, large.bytes, small.steps, large.steps, fault);
    return fault[0] == '\0';
}

int main(void)
{
    enum { ROWS = sizeof rows / sizeof *rows };
    FILE *page = fopen("docs/reference/limits.md", "r");
    char row[512], name[32];
    size_t per_byte, kib, count = 0, passed = 0;
    while (page != NULL && fgets(row, sizeof row, page) != NULL) {
        if (sscanf(row, "| `%31[^`]` | %zu n + %zu KiB", name, &per_byte, &kib) != 3)
            continue;
        if (count < ROWS && strcmp(name, rows[count].name) == 0)
            passed += holds(&rows[count], per_byte, kib << 10);
        count++;
    }
    printf("docs/reference/limits.md has %zu rows, this test %d; %zu hold\n", count, ROWS, passed);
    return page == NULL || fclose(page) != 0 || count != ROWS || passed != ROWS;
}
