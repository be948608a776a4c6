/*
 * Keeps the end markers (replay/end_markers.c) that an earlier run has left after the committed
 * length of a segment.  The log may have lost them since, so each is dropped only when the log
 * supplies it again.  But from the first new batch until the partition ends they are only in
 * memory: after a kill or a stop in between, the next run needs them from the log.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "replay/sink/sink.h"

/* 1: a whole marker is next in the file; 0: other bytes, or none. */
static int read_marker(struct krc_sink *sink, int fd, const char *name, krc_error *error)
{
    uint8_t bytes[256]; /* a marker has 78 */
    struct krc_batch_header header;
    ssize_t len;
    do
        len = pread(fd, bytes, sizeof bytes, sink->at.length + (int64_t)sink->end_markers.len);
    while (len < 0 && errno == EINTR);
    if (len < 0)
        return krc_fail_errno(error, "cannot read %s in %s", name, sink->run->folder_path);
    if (krc_batch_parse(bytes, (size_t)len, &header, NULL) != 1 || !header.control ||
        header.size > len || krc_batch_check_crc(bytes, &header, NULL) != KRC_OK)
        return 0;
    KRC_TRY(krc_buffer_append(&sink->end_markers, bytes, (size_t)header.size, error));
    sink->markers_end = header.base_offset + 1;
    return 1;
}

int krc_sink_read_end_markers(struct krc_sink *sink, const char *name, krc_error *error)
{
    int rc, fd = openat(sink->segment_folder, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0 && errno == ENOENT)
        return KRC_OK; /* krc_outfile_open explains it */
    if (fd < 0)
        return krc_fail_errno(error, "cannot open %s in %s", name, sink->run->folder_path);
    while ((rc = read_marker(sink, fd, name, error)) == 1)
        continue;
    close(fd);
    return rc;
}

size_t krc_sink_markers_below(const struct krc_sink *sink, int64_t offset)
{
    const struct krc_buffer *markers = &sink->end_markers;
    struct krc_batch_header header;
    size_t len = 0;
    while (len < markers->len &&
           krc_batch_parse(markers->data + len, markers->len - len, &header, NULL) == 1 &&
           header.base_offset < offset)
        len += (size_t)header.size;
    return len;
}

int krc_sink_pass_end_markers(struct krc_sink *sink, int64_t offset, krc_error *error)
{
    struct krc_buffer *markers = &sink->end_markers;
    if (markers->len == 0)
        return KRC_OK;
    size_t lost = krc_sink_markers_below(sink, offset);
    size_t passed = krc_sink_markers_below(sink, offset + (offset < INT64_MAX));
    KRC_TRY(sink->markers_end > 0
                ? krc_outfile_cut(&sink->file, sink->at.length + (int64_t)lost, error)
                : krc_buffer_append(&sink->file.plain, markers->data, lost, error));
    sink->markers_end = 0;
    markers->len -= passed;
    memmove(markers->data, markers->data + passed, markers->len);
    return KRC_OK;
}

int krc_sink_add_end_marker(struct krc_sink *sink, const uint8_t *bytes,
                            const struct krc_batch_header *header, krc_error *error)
{
    if (header->base_offset < sink->markers_end)
        return KRC_OK;
    KRC_TRY(krc_sink_pass_end_markers(sink, header->base_offset, error));
    return krc_buffer_append(&sink->file.plain, bytes, (size_t)header->size, error);
}

int krc_sink_flush_end_markers(struct krc_sink *sink, krc_error *error)
{
    KRC_TRY(krc_sink_pass_end_markers(sink, INT64_MAX, error));
    return sink->file.plain.len > 0 ? krc_outfile_flush(&sink->file, error) : KRC_OK;
}
