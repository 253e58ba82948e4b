/* Offers of storage nodes: queue, unpack, hand to the intake, answer.
 *
 * rpc threads post to one worker's mailbox; the worker owns the intake and blocks on the object
 * store. The queue is bounded in entries and in bytes; beyond, offers are answered TC_EBUSY and
 * come again. An offer of few entries is answered with others, when the bundle that has them all is
 * stored.
 */
#ifndef TC_SERVICES_ARCHIVER_SHELL_OFFERS_H
#define TC_SERVICES_ARCHIVER_SHELL_OFFERS_H

#include "archiver/intake/intake.h"
#include "archiver/metrics.h"
#include "base/buf.h"
#include "base/map.h"
#include "daemon/log.h"
#include "daemon/worker.h"
#include "rpc/server.h"

#include <pthread.h>

enum {
    OFFERS_COUNT_MAX = 1024,
    OFFERS_STATUS_GROUPS_MAX = 1000,
    OFFERS_PATIENCE_S = 10, /* a store that takes longer for one offer is called silent */
};

/* Groups whose offers could not be archived, until one is. */
struct offers_late {
    struct tc_map groups;            /* group_id -> struct late, see shell_offers_late.c */
    char why[INTAKE_WHY_BYTES_MAX];  /* of the newest failure */
    char told[INTAKE_WHY_BYTES_MAX]; /* in the log, and when */
    uint64_t reported_ns;
    uint64_t restores_seen; /* of the intake's counters, at the last sum */
};

struct offers {
    struct intake *intake;
    struct daemon_log *log;
    struct archiver_metrics *metrics;
    struct daemon_worker *worker;
    uint64_t queue_max_bytes;
    uint64_t queued_bytes; /* atomic */
    uint64_t taking_ns;    /* atomic: an offer is with the store since then; 0: none */
    struct intake_counters told;
    struct offers_late late;
    struct later *later; /* offers whose answer waits for a bundle, see shell_offers_later.c */
    size_t later_count;
    size_t later_cap;
    uint64_t bundle_wait_ns;
    uint64_t flush_ns; /* when the first of them has waited long enough */
    uint64_t tend_ns;  /* next look at what has time */
    pthread_mutex_t lock;
    struct tc_buf status; /* under lock: JSON, renewed each second */
    struct tc_buf why;    /* under lock: why something is not archived; empty: all is */
    uint64_t status_ns;
};

struct offers_config {
    struct objstore *store; /* borrowed */
    bool compress;
    bool begin_anew; /* intake_begin_anew */
    tc_err
        first_look; /* how the store answered just now; an error counts until an offer succeeds */
    uint64_t queue_max_bytes;
    uint64_t bundle_wait_ms;    /* how long short runs are collected */
    uint64_t bundle_hold_bytes; /* intake_hold_bytes; 0: as it is */
    struct daemon_log *log;
    struct archiver_metrics *metrics;
};

TC_MUST_USE tc_err offers_start(struct offers *o, const struct offers_config *config);
/* Works off what is queued. A zeroed struct is a no-op. */
void offers_stop(struct offers *o);
/* rpc_server_config.on_frames; user: struct offers. */
void offers_frames(void *user, struct rpc_conn *conn, struct rpc_frames *frames);
void offers_status(struct offers *o, struct tc_buf *ret_json);
/* Is all archived that is offered? If not: how much is late, for how long, what the store answers
 * and what to do. */
bool offers_ready(struct offers *o, struct tc_buf *ret_why);

#endif
