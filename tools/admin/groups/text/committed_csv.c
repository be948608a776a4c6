/*
 * Reads offsets from a table: CSV as Kafka's tool and spreadsheets write it, or aligned columns.
 */
#include "admin/groups/text/committed_csv.h"

#include <inttypes.h>
#include <stdint.h>
#include <strings.h>

#include "admin/groups/text/cells.h"
#include "base/bytes.h"
#include "base/names.h"

#define SEPARATORS ",;\t|: " /* in order of preference */
#define FORMS "topic,partition,offset, or every line group,topic,partition,offset"
#define NONE SIZE_MAX

enum { SAMPLE_ROWS = 50, PLACE_LEN = 64 };

/* ---- Kinds of rows ------------------------------------------------------------------------- */

enum kind { EMPTY, HEADER, OFFSETS, OTHER };

static bool is_digits(const char *text)
{
    return *text != '\0' && text[strspn(text, "0123456789")] == '\0';
}

static bool begins_with_digit(const char *text)
{
    return *text >= '0' && *text <= '9';
}

static bool has_offsets(const struct krc_cells *c)
{
    for (size_t i = 0; i + 2 < c->count; i++)
        if (krc_is_topic_name(krc_cell_text(c, i), strlen(krc_cell_text(c, i))) &&
            begins_with_digit(krc_cell_text(c, i + 1)) &&
            begins_with_digit(krc_cell_text(c, i + 2)))
            return true;
    return false;
}

/* A header names at least two of group, topic, partition and offset, and has no number.  The lines
 * that are drawn in or around a table count as empty. */
static enum kind kind_of(const struct krc_cells *c)
{
    size_t names = 0, numbers = 0, texts = 0;
    for (size_t i = 0; i < c->count; i++) {
        const char *text = krc_cell_text(c, i);
        numbers += begins_with_digit(text);
        names += numbers == 0 && (krc_field_named(text) <= KRC_FIELD_OFFSET ||
                                  krc_field_prefixed(text) != KRC_FIELD_OTHER);
        texts += text[strspn(text, "-=+|:` ")] != '\0';
    }
    if (c->fault != NULL)
        return OTHER;
    if (texts == 0)
        return EMPTY;
    return names >= 2 && numbers == 0 ? HEADER : has_offsets(c) ? OFFSETS : OTHER;
}

/* Finds the separator with which most of the first rows make sense; `*found` stays if none does. */
static int find_separator(struct krc_bytes text, char *found, krc_error *error)
{
    struct krc_cells c = {0};
    int best = 0, rc = KRC_OK;
    for (const char *separator = SEPARATORS; *separator != '\0' && rc >= 0; separator++) {
        int score = 0;
        krc_cells_begin(&c, (const char *)text.data, text.len, *separator);
        for (int row = 0; row < SAMPLE_ROWS && (rc = krc_cells_next(&c, error)) == 1;) {
            enum kind kind = kind_of(&c);
            score += kind == HEADER || kind == OFFSETS;
            row += kind != EMPTY;
        }
        if (score > best) {
            best = score;
            *found = *separator;
        }
    }
    krc_cells_free(&c);
    return rc < 0 ? rc : KRC_OK;
}

/* ---- Columns ------------------------------------------------------------------------------- */

struct table {
    struct krc_offsets_file *in;
    struct krc_cells cells;
    struct krc_bytes row;    /* the text of `cells` */
    struct krc_cells header; /* count 0: there is none */
    size_t width;            /* 0: not known yet */
    size_t columns[KRC_FIELD_OTHER];
    char place[PLACE_LEN];

    /* Rows without a header, and how many of them would make sense without their first field: */
    size_t rows, numeric_topics, zero_topics, split_offsets;
    size_t row_numbers; /* groups that count the rows from 0, as pandas' index does */

    /* rpk group describe begins each group with "GROUP name", and more lines of that form. */
    struct krc_cells summary; /* that line; count 0: there is none */
    bool is_in_summary;

    size_t group_title;  /* a line that is skipped, and speaks of a group; 0: none */
    uint64_t offset_sum; /* of the rows so far that cannot be totals */
};

static const char *place_at(struct table *t, const struct krc_cell *cell)
{
    snprintf(t->place, sizeof t->place, "line %zu, column %zu", cell->line, cell->column);
    return t->place;
}

static const char *place_of(struct table *t, size_t column)
{
    return place_at(t, &t->cells.list[column < t->cells.count ? column : 0]);
}

static void forget_columns(struct table *t)
{
    t->width = t->cells.count;
    for (size_t i = 0; i < KRC_FIELD_OTHER; i++)
        t->columns[i] = NONE;
}

/* Finds the columns of the fields that have none yet. */
static int name_columns(struct table *t, enum krc_file_field (*named)(const char *))
{
    const struct krc_cells *c = &t->cells;
    bool is_open[KRC_FIELD_OTHER + 1] = {false};
    for (size_t i = 0; i < KRC_FIELD_OTHER; i++)
        is_open[i] = t->columns[i] == NONE;
    for (size_t i = 0; i < c->count; i++) {
        enum krc_file_field field = named(krc_cell_text(c, i));
        if (!is_open[field])
            continue;
        if (t->columns[field] != NONE)
            return krc_fail(t->in->error, KRC_E_INVALID,
                            "%s: both \"%s\" and \"%s\" may be the %s: remove one", place_of(t, i),
                            krc_cell_text(c, t->columns[field]), krc_cell_text(c, i),
                            krc_field_name(field));
        t->columns[field] = i;
    }
    return KRC_OK;
}

/* A later header replaces an earlier one: tables may have been joined. */
static int take_header(struct table *t)
{
    const struct krc_cells *c = &t->cells;
    t->is_in_summary = false;
    forget_columns(t);
    KRC_TRY(name_columns(t, krc_field_named));
    KRC_TRY(name_columns(t, krc_field_prefixed));
    KRC_TRY(name_columns(t, krc_field_of_checkpoint));
    for (enum krc_file_field field = KRC_FIELD_TOPIC; field <= KRC_FIELD_OFFSET; field++)
        if (t->columns[field] == NONE)
            return krc_fail(t->in->error, KRC_E_INVALID,
                            "%s: the header has no column \"%s\": rename the column that holds it",
                            place_of(t, 0), krc_field_name(field));
    krc_cells_begin(&t->header, (const char *)t->row.data, t->row.len, c->separator);
    return krc_cells_next(&t->header, t->in->error);
}

/* If a column's name begins with an apostrophe, an apostrophe before a cell only keeps it text in a
 * spreadsheet.  One that drops those apostrophes also drops that of the name. */
static const char *text_of(const struct table *t, enum krc_file_field field)
{
    if (t->columns[field] == NONE)
        return NULL;
    const char *text = krc_cell_text(&t->cells, t->columns[field]);
    const char *name = krc_cell_text(&t->header, t->columns[field]);
    bool is_escaped = *name == '\'' && strchr(name + 1, '\'') == NULL && *text == '\'';
    return text + is_escaped;
}

/* Whether the cells `i` and `i + 1` may be one number, split at its separator of thousands. */
static bool may_be_split(const struct krc_cells *c, size_t i)
{
    const char *first = krc_cell_text(c, i), *second = krc_cell_text(c, i + 1);
    return strchr(", ", c->separator) != NULL && is_digits(first) && strlen(first) <= 3 &&
           *first != '0' && is_digits(second) && strlen(second) == 3;
}

static int refuse_width(struct table *t)
{
    const struct krc_cells *c = &t->cells;
    const char *hint = c->count > 3 && may_be_split(c, c->count - 2)
                           ? "; if a number has a separator of thousands, remove that"
                           : "";
    if (t->header.count > 0)
        return krc_fail(t->in->error, KRC_E_INVALID, "%s: %zu fields, but the header has %zu%s",
                        place_of(t, 0), c->count, t->width, hint);
    return krc_fail(t->in->error, KRC_E_INVALID,
                    "%s: %zu fields; without a header, every line must have " FORMS "%s",
                    place_of(t, 0), c->count, hint);
}

/* rpk leaves the last columns, from MEMBER-ID on, blank if a partition has no member.  The cells
 * before them must stand exactly below their names. */
static bool lacks_only_member(const struct table *t)
{
    for (size_t i = 0; i < t->width && t->cells.count < t->width; i++) {
        if (strcmp(krc_cell_text(&t->header, i), "MEMBER-ID") == 0)
            return i > t->columns[KRC_FIELD_OFFSET];
        if (i == t->cells.count || t->cells.list[i].column != t->header.list[i].column)
            break;
    }
    return false;
}

/* Without a header, the first row decides.  Only aligned columns cannot have empty cells. */
static int check_width(struct table *t)
{
    size_t count = t->cells.count;
    if (t->width == 0 && (count == 3 || count == 4)) {
        forget_columns(t);
        for (size_t i = 0; i < count; i++)
            t->columns[KRC_FIELD_OFFSET - i] = count - 1 - i;
    }
    bool is_good = count == t->width;
    if (t->header.count > 0 && t->cells.separator != ' ')
        is_good = count <= t->width;
    else if (t->header.count > 0 && strcmp(krc_cell_text(&t->header, t->width - 1), "NOTE") == 0)
        is_good = count + 1 >= t->width; /* krc's own column, of any number of words */
    else if (t->header.count > 0)
        is_good |= lacks_only_member(t);
    return is_good ? KRC_OK : refuse_width(t);
}

/* ---- Rows of offsets ----------------------------------------------------------------------- */

static int read_number(struct table *t, enum krc_file_field field, int64_t most, int64_t *number)
{
    char separator = t->cells.separator;
    char mark = (char)(separator == ',' ? ',' : separator == ';' ? '.' : 0);
    const char *advice = krc_parse_whole(text_of(t, field), mark, most, number);
    if (advice == NULL)
        return KRC_OK;
    if (field == KRC_FIELD_OFFSET && *text_of(t, field) == '\0')
        advice = ": remove the row, or write - if the partition has none";
    return krc_fail(
        t->in->error, KRC_E_INVALID, "%s: \"%s\" is not a valid %s (0 to %" PRId64 ")%s",
        place_of(t, t->columns[field]), text_of(t, field), krc_field_name(field), most, advice);
}

/* NULL also if the cell is empty, or says that there is no value. */
static const char *optional(const struct table *t, enum krc_file_field field)
{
    const char *text = text_of(t, field);
    return text == NULL || *text == '\0' || strcmp(text, "-") == 0 || strcmp(text, "-1") == 0
               ? NULL
               : text;
}

static bool may_have_groups(const char *name, const char *text)
{
    static const char *const plain[] = {"note", "notes", "comment", "comments", "date", "time"};
    for (size_t i = 0; i < sizeof plain / sizeof *plain; i++)
        if (strcasecmp(name, plain[i]) == 0)
            return false;
    return krc_field_named(name) == KRC_FIELD_OTHER && text[strspn(text, "0123456789-,. ")] != '\0';
}

/* Without a column of groups, the group may be in another column, or in a title. */
static int check_no_group(struct table *t)
{
    for (size_t i = 0; i < t->cells.count && i < t->header.count; i++)
        if (i != t->columns[KRC_FIELD_TOPIC] &&
            may_have_groups(krc_cell_text(&t->header, i), krc_cell_text(&t->cells, i)))
            return krc_offsets_file_doubt_group(t->in, krc_cell_text(&t->header, i),
                                                place_of(t, i));
    if (t->group_title == 0 || !krc_offsets_file_needs_group(t->in))
        return KRC_OK;
    return krc_fail(t->in->error, KRC_E_INVALID,
                    "line %zu may name a group, but the rows have none: add a column \"group\", or "
                    "name the group yourself",
                    t->group_title);
}

static const char *group_of_row(const struct table *t)
{
    const char *group = text_of(t, KRC_FIELD_GROUP);
    return group == NULL && t->summary.count > 0 ? krc_cell_text(&t->summary, 1) : group;
}

static int check_group(struct table *t)
{
    const struct krc_cells *c = &t->cells;
    size_t column = t->columns[KRC_FIELD_GROUP];
    const char *group = text_of(t, KRC_FIELD_GROUP);
    if (group == NULL && t->summary.count > 0)
        return krc_offsets_file_check_group(t->in, group_of_row(t), place_of(t, 0));
    if (group == NULL)
        return check_no_group(t);
    if (*group == '#' && !c->list[column].is_quoted)
        return krc_fail(t->in->error, KRC_E_INVALID,
                        "%s: \"%s\" may be a comment, a spreadsheet's error, or a group: begin a "
                        "comment with \"# \", and put a group in quotes",
                        place_of(t, column), group);
    return krc_offsets_file_check_group(t->in, group, place_of(t, column));
}

static bool is_plain_number(const struct krc_cells *c, size_t i, size_t number)
{
    char text[24];
    snprintf(text, sizeof text, "%zu", number);
    return !c->list[i].is_quoted && strcmp(krc_cell_text(c, i), text) == 0;
}

/* The header that pandas writes for columns without names: 0,1,2. */
static int check_first_row(struct table *t)
{
    for (size_t i = 0; i < t->width; i++)
        if (!is_plain_number(&t->cells, i, i))
            return KRC_OK;
    return krc_fail(t->in->error, KRC_E_INVALID,
                    "%s: these may be the numbers of the columns: replace them with the columns' "
                    "names, or add a header line above if this line is data",
                    place_of(t, 0));
}

static void count_doubts(struct table *t)
{
    const char *topic = text_of(t, KRC_FIELD_TOPIC);
    t->row_numbers += t->width == 4 && is_plain_number(&t->cells, 0, t->rows);
    t->rows++;
    t->numeric_topics += t->width == 4 && is_digits(topic) && !t->cells.list[1].is_quoted;
    t->zero_topics += strcmp(topic, "0") == 0;
    t->split_offsets += may_be_split(&t->cells, 2);
}

/* In "orders,0,12,345", is 0 a topic or a partition? */
static int check_doubts(const struct table *t)
{
    if (t->rows > 0 && t->row_numbers == t->rows && krc_offsets_file_needs_group(t->in))
        return krc_fail(t->in->error, KRC_E_INVALID,
                        "the first of the 4 fields may be the number of the row: remove it; if it "
                        "is the group, add the line group,topic,partition,offset");
    bool is_split = t->split_offsets == t->rows;
    if (t->rows == 0 || t->numeric_topics < t->rows || (!is_split && t->zero_topics == 0))
        return KRC_OK;
    return krc_fail(t->in->error, KRC_E_INVALID,
                    "the second of the 4 fields is a number in every line, so it may be the "
                    "partition, %s; if it is the topic, add the line group,topic,partition,offset",
                    is_split ? "and the offset may have a separator of thousands: remove that"
                             : "and the last field something else: remove that");
}

/* A spreadsheet's row of totals has the form of an offset if its label is where topics are. */
static int check_total(struct table *t, int64_t offset)
{
    size_t column = t->columns[KRC_FIELD_TOPIC];
    const char *topic = text_of(t, KRC_FIELD_TOPIC);
    if (!krc_is_total_label(topic))
        t->offset_sum += (uint64_t)offset;
    else if (offset > 0 && (uint64_t)offset == t->offset_sum && !t->cells.list[column].is_quoted)
        return krc_fail(t->in->error, KRC_E_INVALID,
                        "%s: \"%s\" has the sum of the offsets above it: remove the row, or put "
                        "the name in quotes if it is a topic",
                        place_of(t, column), topic);
    return KRC_OK;
}

static struct krc_bytes written_cell(const struct table *t, enum krc_file_field field)
{
    size_t column = t->columns[field];
    return column < t->cells.count ? t->cells.list[column].written : (struct krc_bytes){0};
}

static int add_cells(struct table *t, struct krc_committed row)
{
    const struct krc_cell *offset = &t->cells.list[t->columns[KRC_FIELD_OFFSET]];
    struct krc_mention mention = {row,
                                  offset->line,
                                  offset->column,
                                  .topic = written_cell(t, KRC_FIELD_TOPIC),
                                  .offset = offset->written,
                                  .epoch = written_cell(t, KRC_FIELD_EPOCH),
                                  .topic_id = written_cell(t, KRC_FIELD_TOPIC_ID)};
    return krc_offsets_file_add(t->in, &mention, place_of(t, 0));
}

/* Old versions of kafka-consumer-groups.sh print dashes for a member without partitions. */
static bool is_idle_member(const struct table *t)
{
    return t->header.count > 0 && strcmp(text_of(t, KRC_FIELD_TOPIC), "-") == 0 &&
           strcmp(text_of(t, KRC_FIELD_PARTITION), "-") == 0 &&
           strcmp(text_of(t, KRC_FIELD_OFFSET), "-") == 0;
}

static int take_offsets(struct table *t)
{
    int64_t partition, offset, epoch = -1;
    t->is_in_summary = false;
    if (t->cells.fault != NULL)
        return krc_fail(t->in->error, KRC_E_INVALID, "%s: %s", place_at(t, &t->cells.fault_at),
                        t->cells.fault);
    KRC_TRY(check_width(t));
    if (is_idle_member(t))
        return KRC_OK;
    KRC_TRY(read_number(t, KRC_FIELD_PARTITION, INT32_MAX, &partition));
    /* as kafka-consumer-groups.sh shows a partition without a commit */
    if (t->header.count > 0 && strcmp(text_of(t, KRC_FIELD_OFFSET), "-") == 0)
        return add_cells(t, krc_committed_of(NULL, text_of(t, KRC_FIELD_TOPIC), (int32_t)partition,
                                             KRC_NO_OFFSET));
    KRC_TRY(read_number(t, KRC_FIELD_OFFSET, INT64_MAX, &offset));
    if (optional(t, KRC_FIELD_EPOCH) != NULL)
        KRC_TRY(read_number(t, KRC_FIELD_EPOCH, INT32_MAX, &epoch));
    KRC_TRY(check_total(t, offset));
    KRC_TRY(check_group(t));
    if (t->header.count == 0 && t->rows == 0)
        KRC_TRY(check_first_row(t));
    if (t->header.count == 0)
        count_doubts(t);
    struct krc_committed row = {
        .group = group_of_row(t),
        .topic = text_of(t, KRC_FIELD_TOPIC),
        .partition = (int32_t)partition,
        .leader_epoch = (int32_t)epoch,
        .offset = offset,
        .metadata = text_of(t, KRC_FIELD_METADATA),
        .commit_time_ms = -1,
    };
    KRC_TRY(krc_offsets_file_topic_id(t->in, optional(t, KRC_FIELD_TOPIC_ID), &row.topic_id,
                                      place_of(t, 0)));
    return add_cells(t, row);
}

/* ---- The table ----------------------------------------------------------------------------- */

static int next_row(struct table *t)
{
    const char *start = t->cells.p;
    int rc = krc_cells_next(&t->cells, t->in->error);
    t->row = (struct krc_bytes){(const uint8_t *)start, (size_t)(t->cells.p - start)};
    return rc;
}

static bool begins_with(struct krc_bytes row, const char *text)
{
    return row.len >= strlen(text) && memcmp(row.data, text, strlen(text)) == 0;
}

/* What psql prints below a table: "(1 row)". */
static bool is_row_count(struct krc_bytes row)
{
    size_t end = 1;
    while (end < row.len && row.data[end] >= '0' && row.data[end] <= '9')
        end++;
    if (end == 1 || row.data[0] != '(')
        return false;
    struct krc_bytes rest = {row.data + end, row.len - end};
    while (rest.len > 0 && rest.data[rest.len - 1] <= ' ')
        rest.len--;
    return krc_bytes_are(rest, " row)") || krc_bytes_are(rest, " rows)");
}

/* Also what kafka-consumer-groups.sh says between its tables. */
static bool is_comment(const struct table *t)
{
    if (t->cells.list[0].line + 1 < t->cells.line)
        return false; /* a quote in it has taken more lines */
    if (t->cells.separator == ' ' && (begins_with(t->row, "Consumer group '") ||
                                      begins_with(t->row, "Warning: Consumer group '")))
        return true;
    return is_row_count(t->row) ||
           (t->row.len >= 2 && t->row.data[0] == '#' && t->row.data[1] <= ' ');
}

static void note_skipped(struct table *t)
{
    for (size_t i = 0; i < t->cells.count; i++)
        if (strcasestr(krc_cell_text(&t->cells, i), "group") != NULL) {
            t->group_title = t->cells.list[0].line;
            t->summary.count = 0;
        }
}

static bool is_summary(const struct table *t)
{
    const struct krc_cells *c = &t->cells;
    return c->separator == ' ' && c->fault == NULL && c->count <= 2 &&
           (t->is_in_summary || (c->count == 2 && strcmp(krc_cell_text(c, 0), "GROUP") == 0));
}

static int take_summary(struct table *t)
{
    t->is_in_summary = true;
    if (strcmp(krc_cell_text(&t->cells, 0), "GROUP") != 0)
        return KRC_OK;
    krc_cells_begin(&t->summary, (const char *)t->row.data, t->row.len, ' ');
    return krc_cells_next(&t->summary, t->in->error);
}

/* Words in one cell, which are no offsets with another separator either. */
static int is_title(const struct table *t)
{
    char separator = 0;
    const char *text = krc_cell_text(&t->cells, 0);
    if (t->cells.count != 1 || (strchr(text, ' ') == NULL && strpbrk(text, "0123456789") != NULL))
        return false;
    KRC_TRY(find_separator(t->row, &separator, t->in->error));
    return separator == 0;
}

/* Finds the line where the table begins: at a header, whatever is above it; or after titles.  If
 * there is no table, it is the first line, so that the error is about that. */
static int find_first_line(struct table *t, size_t *first)
{
    size_t unexplained = 0;
    int rc = 0;
    *first = 1;
    for (int row = 0; row < SAMPLE_ROWS && (rc = next_row(t)) == 1;) {
        enum kind kind = kind_of(&t->cells);
        size_t line = t->cells.list[0].line;
        if (kind == EMPTY || (kind != HEADER && is_comment(t)))
            continue;
        if (kind != OTHER) {
            *first = kind == HEADER || unexplained == 0 ? line : unexplained;
            break;
        }
        KRC_TRY(rc = is_title(t));
        unexplained = unexplained == 0 && !rc ? line : unexplained;
        row++;
    }
    return rc;
}

static int read_rows(struct table *t, struct krc_bytes text)
{
    char separator = ',';
    size_t first;
    int rc;
    KRC_TRY(find_separator(text, &separator, t->in->error));
    krc_cells_begin(&t->cells, (const char *)text.data, text.len, separator);
    KRC_TRY(find_first_line(t, &first));
    krc_cells_begin(&t->cells, (const char *)text.data, text.len, separator);
    while ((rc = next_row(t)) == 1) {
        enum kind kind = t->cells.list[0].line < first ? EMPTY : kind_of(&t->cells);
        if (is_summary(t))
            KRC_TRY(take_summary(t));
        else if (kind == HEADER)
            KRC_TRY(take_header(t));
        else if (kind != EMPTY && !is_comment(t))
            KRC_TRY(take_offsets(t));
        else
            note_skipped(t);
    }
    return rc < 0 ? rc : check_doubts(t);
}

int krc_committed_read_csv(struct krc_offsets_file *in, struct krc_bytes text)
{
    struct table t = {.in = in};
    int rc = read_rows(&t, text);
    krc_cells_free(&t.cells);
    krc_cells_free(&t.header);
    krc_cells_free(&t.summary);
    return rc;
}
