#include "router/audit/audit_private.h"

#include "daemon/worker.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    FILE_MODE = 0640,
    POLL_MS = 100,
};

static tc_err report_error(const struct audit__file *f, int error) {
    DAEMON_ERROR(f->log,
                 "cannot write the audit log: file=%s why=\"%s\" do=\"check --audit-log, the "
                 "permissions of its directory and the free space\"",
                 f->path, strerrordesc_np(error));
    return TC_EIO;
}

static bool is_current(const struct audit__file *f) {
    struct stat opened, named;
    return f->fd >= 0 && fstat(f->fd, &opened) == 0 && stat(f->path, &named) == 0 &&
           opened.st_dev == named.st_dev && opened.st_ino == named.st_ino;
}

tc_err audit__file_open(struct audit__file *f) {
    bool is_stdout = strcmp(f->path, AUDIT_STDOUT) == 0;
    if (is_stdout ? f->fd >= 0 : is_current(f))
        return TC_OK;
    int flags = O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK;
    int fd = is_stdout ? fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0) : open(f->path, flags, FILE_MODE);
    if (fd < 0)
        return report_error(f, errno);
    audit__file_close(f);
    f->fd = fd;
    return TC_OK;
}

void audit__file_close(struct audit__file *f) {
    if (f->fd >= 0)
        (void)close(f->fd);
    f->fd = -1;
    f->is_torn = false;
}

/* Standard output may be a blocking pipe. A write of at most PIPE_BUF bytes does not block once
 * poll has reported room, and is not interleaved with the daemon's other output. */
static tc_err write_all(struct audit__file *f, struct tc_slice bytes) {
    while (bytes.len > 0) {
        uint64_t deadline_ns = f->deadline_ns;
        bool is_late = deadline_ns != 0 && daemon_now_ns() > deadline_ns;
        struct pollfd room = {.fd = f->fd, .events = POLLOUT};
        if (poll(&room, 1, is_late ? 0 : POLL_MS) <= 0) {
            if (is_late)
                return report_error(f, ETIMEDOUT);
            continue;
        }
        ssize_t written = write(f->fd, bytes.data, bytes.len < PIPE_BUF ? bytes.len : PIPE_BUF);
        if (written < 0 && errno != EINTR && errno != EAGAIN)
            return report_error(f, errno);
        if (written > 0) {
            bytes = tc_slice_from(bytes, (size_t)written);
            f->is_torn = bytes.len > 0;
        }
    }
    return TC_OK;
}

tc_err audit__file_write(struct audit__file *f, struct tc_slice line) {
    if (f->is_torn)
        TC_TRY(write_all(f, TC_SLICE_LIT("\n")));
    return write_all(f, line);
}
