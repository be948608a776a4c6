/*
 * Recognises the end markers (replay/end_markers.c) after the committed length of a segment.
 */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "replay/sink/sink.h"

/* The size of the whole marker at `position`; 0: the end of the file; -1: other bytes, or errno. */
static int64_t marker_size(int fd, int64_t position)
{
    uint8_t bytes[256]; /* a marker has 78 */
    struct krc_batch_header header;
    ssize_t len;
    do {
        errno = 0;
        len = pread(fd, bytes, sizeof bytes, position);
    } while (len < 0 && errno == EINTR);
    if (len <= 0)
        return len;
    bool is_marker = krc_batch_parse(bytes, (size_t)len, &header, NULL) == 1 && header.control &&
                     header.size <= len && krc_batch_check_crc(bytes, &header, NULL) == KRC_OK;
    return is_marker ? header.size : -1;
}

int krc_sink_skip_end_markers(const struct krc_sink *sink, const char *name, int64_t *length,
                              krc_error *error)
{
    int64_t end = *length, size;
    int fd = openat(sink->segment_folder, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0 && errno == ENOENT)
        return KRC_OK; /* krc_outfile_open explains it */
    if (fd < 0)
        return krc_fail_errno(error, "cannot open %s in %s", name, sink->run->folder_path);
    while ((size = marker_size(fd, end)) > 0)
        end += size;
    int rc = size < 0 && errno != 0
                 ? krc_fail_errno(error, "cannot read %s in %s", name, sink->run->folder_path)
                 : KRC_OK;
    close(fd);
    if (size == 0)
        *length = end;
    return rc;
}
