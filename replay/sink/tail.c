/*
 * Recognises the end markers (replay/end_markers.c) after the committed length of a segment.
 */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "replay/sink/sink.h"

/* 1: a whole marker is at `position`; 0: other bytes, or none; -1: see errno. */
static int read_marker(int fd, int64_t position, struct krc_batch_header *header)
{
    uint8_t bytes[256]; /* a marker has 78 */
    ssize_t len;
    do
        len = pread(fd, bytes, sizeof bytes, position);
    while (len < 0 && errno == EINTR);
    if (len < 0)
        return -1;
    return krc_batch_parse(bytes, (size_t)len, header, NULL) == 1 && header->control &&
           header->size <= len && krc_batch_check_crc(bytes, header, NULL) == KRC_OK;
}

int krc_sink_find_end_markers(struct krc_sink *sink, int64_t below, int64_t *length,
                              krc_error *error)
{
    struct krc_batch_header header;
    char name[KRC_SINK_NAME_MAX + 40];
    int rc;
    *length = sink->at.length;
    sink->markers_end = 0;
    krc_sink_file_name(sink, name, sizeof name);
    int fd = openat(sink->segment_folder, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0 && errno == ENOENT)
        return KRC_OK; /* krc_outfile_open explains it */
    if (fd < 0)
        return krc_fail_errno(error, "cannot open %s in %s", name, sink->run->folder_path);
    while ((rc = read_marker(fd, *length, &header)) == 1 && header.base_offset < below) {
        *length += header.size;
        sink->markers_end = header.base_offset + 1;
    }
    if (rc < 0)
        rc = krc_fail_errno(error, "cannot read %s in %s", name, sink->run->folder_path);
    close(fd);
    return rc < 0 ? rc : KRC_OK;
}
