/*
 * The lower limit for JSON lines: decodes a mapped segment, escapes keys and values with krc's
 * code, and copies as many other bytes as a line has.  It formats no number and writes nothing.
 *
 *     escape SEGMENT
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "kafka/records/records.h"
#include "output/encoders/json.h"

enum { ABORTING_PRODUCER = 2, OTHER_BYTES = 150 };

static void escape_batch(const uint8_t *bytes, const struct krc_batch_header *header,
                         struct krc_buffer *out)
{
    static char other[OTHER_BYTES];
    static struct krc_buffer scratch;
    struct krc_records records;
    struct krc_record record;
    if (krc_records_open(&records, bytes, header, NULL, 0, &scratch, NULL) < 0)
        abort();
    while (krc_records_next(&records, &record))
        if (krc_buffer_append(out, other, sizeof other, NULL) < 0 ||
            krc_json_string(out, record.key, NULL) < 0 ||
            krc_json_string(out, record.value, NULL) < 0)
            abort();
}

int main(int argc, char **argv)
{
    struct stat status;
    struct krc_batch_header header;
    struct krc_buffer out = {0};
    int fd = argc == 2 ? open(argv[1], O_RDONLY) : -1;
    if (fd < 0 || fstat(fd, &status) != 0)
        return 1;
    size_t size = (size_t)status.st_size, total = 0;
    const uint8_t *data = mmap(NULL, size, PROT_READ, MAP_PRIVATE, fd, 0);
    if (data == MAP_FAILED)
        return 1;
    for (size_t at = 0; krc_batch_parse(data + at, size - at, &header, NULL) == 1;
         at += (size_t)header.size) {
        out.len = 0;
        if (!header.control && header.producer_id != ABORTING_PRODUCER)
            escape_batch(data + at, &header, &out);
        total += out.len;
    }
    printf("%zu bytes\n", total);
    krc_buffer_free(&out);
    return 0;
}
