/* The archiver's RPC shell: queues offers from storage nodes, decodes them, passes them to the
 * intake (intake/intake.h) and sends the responses.
 *
 * RPC threads post to the mailbox of a single worker, which owns the intake and blocks on the
 * object store. The queue is bounded in entries and in bytes. When it is full, offers fail with
 * TC_EBUSY and storage nodes retry. The response to a small upload is deferred until the bundle
 * that contains its entries is stored.
 */
#ifndef TC_SERVICES_ARCHIVER_SHELL_OFFERS_H
#define TC_SERVICES_ARCHIVER_SHELL_OFFERS_H

#include "archiver/metrics.h"
#include "base/buf.h"
#include "base/map.h"
#include "daemon/log.h"
#include "daemon/worker.h"
#include "engine/intake/intake.h"
#include "rpc/server.h"

#include <pthread.h>

enum {
    OFFERS_COUNT_MAX = 1024,
    OFFERS_STATUS_GROUPS_MAX = 1000, /* and as many more that have a problem */
    /* The archiver is not ready while a single offer has been blocked on the store for longer than
     * this. */
    OFFERS_BLOCKED_S_MAX = 10,
};

/* The late groups, which are those whose uploads could not be archived. A group is removed from
 * this set when archiving succeeds again. */
struct offers_late {
    struct tc_map groups;                /* group_id -> struct late, see shell_offers_late.c */
    char why[INTAKE_WHY_BYTES_MAX];      /* reason for the latest failure */
    char reported[INTAKE_WHY_BYTES_MAX]; /* the reason that was last logged, at reported_ns */
    uint64_t reported_ns;
    uint64_t restores_seen; /* the intake's counter at the last offers__sum_late */
};

struct offers {
    struct intake *intake;
    struct daemon_log *log;
    struct archiver_metrics *metrics;
    struct daemon_worker *worker;
    uint64_t queue_max_bytes;
    uint64_t queued_bytes;  /* atomic */
    uint64_t busy_since_ns; /* atomic: start of the current intake call; 0 if idle */
    struct intake_counters reported;
    struct offers_late late;
    struct deferred *deferred; /* deferred responses, see shell_offers_deferred.c */
    size_t deferred_count;
    size_t deferred_cap;
    uint64_t bundle_wait_ns;
    uint64_t flush_ns;    /* deadline of the oldest deferred response */
    uint64_t maintain_ns; /* time of the next maintenance step */
    pthread_mutex_t lock;
    struct tc_buf status; /* under lock: JSON, refreshed every few seconds */
    struct tc_buf why;    /* under lock: why archiving is failing; empty if it is not */
    uint64_t status_ns;
};

struct offers_config {
    struct objstore *store; /* borrowed */
    bool compress;
    bool begin_anew; /* intake_reset_lost_archive */
    /* Result of the access check at startup. An error is reported until an offer succeeds. */
    tc_err startup_err;
    uint64_t queue_max_bytes;
    uint64_t bundle_wait_ms;    /* how long small uploads are collected */
    uint64_t bundle_hold_bytes; /* see intake_hold_bytes; 0 keeps the default */
    uint64_t trim_delay_ms;     /* see intake_delete_after */
    struct daemon_log *log;
    struct archiver_metrics *metrics;
};

TC_MUST_USE tc_err offers_start(struct offers *o, const struct offers_config *config);
/* Process the queued offers, then stop. Does nothing for a zeroed struct. */
void offers_stop(struct offers *o);
/* The rpc_server_config.on_frames callback. `user` is the struct offers. */
void offers_frames(void *user, struct rpc_conn *conn, struct rpc_frames *frames);
void offers_status(struct offers *o, struct tc_buf *ret_json);
/* Return true if archiving works. Otherwise append a message that says how many groups are late and
 * for how long, quotes the object store's error, and says what to do. */
bool offers_ready(struct offers *o, struct tc_buf *ret_why);

#endif
