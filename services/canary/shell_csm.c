#include "shell_csm.h"

#include "daemon/listen.h"
#include "telemetry/availability/tally/tally.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

enum {
    POLL_MS = 250, /* the longest delay of a shutdown */
    BATCH_DATAGRAMS_MAX = 1024,
    SOCKET_BUFFER_BYTES = 4 << 20, /* the kernel limits it to net.core.rmem_max */
    SCRATCH_BYTES_MAX = 1 << 20,
};

static void count_call(struct csm_listener *l, const struct csm_call *call) {
    const struct canary_metrics *m = l->metrics;
    /* Add zero too: rate() misses the first increment of a series that does not exist yet. */
    for (enum csm_outcome o = CSM_OK; o < CSM_OUTCOME_COUNT; o++)
        daemon_metric_add_in(m->sdk_calls_total, call->client, csm_outcome_name(o),
                             o == call->outcome);
    daemon_metric_add_in(m->sdk_retries_total, call->client, NULL, call->retries);
    daemon_metric_observe_in(m->sdk_call_seconds, call->operation, NULL,
                             call->latency_ms * 1000000U);
    char row[CSM_CLIENT_BYTES_MAX + sizeof AVAILABILITY_SDK];
    snprintf(row, sizeof row, "%s" AVAILABILITY_SDK, call->client);
    availability_reporter_count(l->availability, tc_slice_str(row), (uint64_t)time(NULL),
                                call->outcome == CSM_SERVER_ERROR ||
                                    call->outcome == CSM_NO_RESPONSE);
}

static void count_datagram(struct csm_listener *l, struct tc_slice datagram) {
    struct csm_call call;
    const tc_err err = csm_decode(datagram, &l->clients, &l->scratch, &call);
    if (err == TC_OK)
        count_call(l, &call);
    const char *result = err == TC_OK ? "counted" : err == TC_EINVAL ? "malformed" : "ignored";
    daemon_metric_add_in(l->metrics->sdk_datagrams_total, result, NULL, 1);
    tc_arena_reset(&l->scratch);
}

static uint64_t receive_batch(void *user) {
    struct csm_listener *l = user;
    uint8_t bytes[CSM_DATAGRAM_BYTES_MAX + 1];
    (void)poll(&(struct pollfd){.fd = l->fd, .events = POLLIN}, 1, POLL_MS);
    for (size_t i = 0; i < BATCH_DATAGRAMS_MAX; i++) {
        const ssize_t len = recv(l->fd, bytes, sizeof bytes, MSG_DONTWAIT);
        if (len < 0)
            break;
        count_datagram(l, tc_slice(bytes, (size_t)len));
        explicit_bzero(bytes, (size_t)len); /* it may hold a session token */
    }
    return 0;
}

tc_err csm_listener_start(struct csm_listener *l, const char *address) {
    struct sockaddr_storage addr;
    socklen_t len = 0;
    TC_TRY(daemon_listen_resolve(address, &addr, &len, NULL));
    tc_arena_init(&l->scratch, SCRATCH_BYTES_MAX);
    tc_err err = TC_EUNAVAILABLE;
    l->fd = socket(addr.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (l->fd >= 0 && bind(l->fd, (const struct sockaddr *)&addr, len) == 0) {
        (void)setsockopt(l->fd, SOL_SOCKET, SO_RCVBUF, &(int){SOCKET_BUFFER_BYTES}, sizeof(int));
        const struct daemon_periodic_config task = {.name = "csm", .run = receive_batch, .user = l};
        err = daemon_periodic_start(&task, &l->task);
    } else {
        const char *why = strerrordesc_np(errno);
        DAEMON_ERROR(l->log,
                     "cannot listen for SDK datagrams: address=%s why=\"%s\" "
                     "help=\"give each canary its own --csm-listen\"",
                     address, why);
    }
    if (err != TC_OK && l->fd >= 0)
        (void)close(l->fd);
    return err;
}

void csm_listener_stop(struct csm_listener *l) {
    if (l->task == NULL)
        return;
    daemon_periodic_stop(l->task);
    l->task = NULL;
    (void)close(l->fd);
    tc_arena_deinit(&l->scratch);
}
