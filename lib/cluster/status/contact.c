/* An RPC fails in the same way whether the process has ended, hangs, or its machine is gone. A
 * plain TCP connection to the same address tells these apart, because the kernel handles it. */
#include "cluster/status/status_private.h"

#include "base/alloc.h"
#include "daemon/listen.h"
#include "env/posix/millis.h"

#include <errno.h>
#include <poll.h>
#include <unistd.h>

enum {
    RESOLVE_TOTAL_MS = 2000,
    CONNECT_MS = 500,
};

static enum status_contact contact_of(int error) {
    return error == 0 ? STATUS_HUNG : error == ECONNREFUSED ? STATUS_STOPPED : STATUS_UNREACHABLE;
}

/* Return a connecting socket, or -1 if d->contact is final. */
static int begin_connection(const struct status *s, struct status_daemon *d) {
    struct sockaddr_storage address;
    socklen_t len;
    if (daemon_listen_resolve(d->address, &address, &len, /* ret_why= */ NULL) != TC_OK) {
        if (s->deployment.kind == DEPLOYMENT_COMPOSE) /* only running containers have names */
            d->contact = STATUS_STOPPED;
        return -1;
    }
    int fd = socket(address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0 || connect(fd, (struct sockaddr *)&address, len) == 0 || errno == EINPROGRESS)
        return fd;
    d->contact = contact_of(errno);
    (void)close(fd);
    return -1;
}

static enum status_contact finish_connection(int fd, uint64_t until_ms) {
    struct pollfd wait = {.fd = fd, .events = POLLOUT};
    const uint64_t now_ms = posix_mono_ms();
    int error = ETIMEDOUT;
    socklen_t len = sizeof error;
    if (poll(&wait, 1, now_ms < until_ms ? (int)(until_ms - now_ms) : 0) == 1)
        (void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len);
    (void)close(fd);
    return contact_of(error);
}

void status__try_connections(struct status *s) {
    int *fds = tc_calloc(s->daemon_count + 1, sizeof *fds);
    uint64_t until_ms = posix_mono_ms() + RESOLVE_TOTAL_MS;
    for (size_t i = 0; i < s->daemon_count; i++) {
        struct status_daemon *d = &s->daemons[i];
        fds[i] = -1;
        if (d->report || d->err == TC_EAUTH || d->err == TC_EUNSUPPORTED)
            d->contact = STATUS_RUNNING;
        else if (posix_mono_ms() < until_ms)
            fds[i] = begin_connection(s, d);
    }
    until_ms = posix_mono_ms() + CONNECT_MS;
    for (size_t i = 0; i < s->daemon_count; i++)
        if (fds[i] >= 0)
            s->daemons[i].contact = finish_connection(fds[i], until_ms);
    free(fds);
}
