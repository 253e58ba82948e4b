/* The I/O, clocks and randomness of the replication service (replicator/global/service.h).
 *
 * The caller holds one lock around every call into services/replicator/global, and around every
 * `done` callback. Only the functions of global_task_env and of a task's catalog block, and they
 * release that lock meanwhile. */
#ifndef TC_REPLICATOR_GLOBAL_ENV_H
#define TC_REPLICATOR_GLOBAL_ENV_H

#include "base/arena.h"
#include "engine/system/tables.h"
#include "proto/region.pb-c.h"

/* Called exactly once, also during a shutdown, and never inside the function that sends. The
 * response is valid only during the callback, and may be NULL after an error. */
typedef void global_group_done(void *arg, tc_err err, const Tercet__Pb__GroupReply *reply);
typedef void global_region_done(void *arg, tc_err err, const Tercet__Pb__RegionReply *reply);

enum global_event_kind {
    GLOBAL_EVENT_ACKNOWLEDGED, /* a peer has acknowledged rows from the log */
    GLOBAL_EVENT_COPIED,       /* a peer has acknowledged rows of an exchange or a fill */
    GLOBAL_EVENT_RECEIVED,     /* this region has acknowledged a peer's rows */
    GLOBAL_EVENT_INDEXED,      /* a peer's rows have consumed the capacity of a global index */
    GLOBAL_EVENT_NOTICE,       /* `text` is for the log */
};

struct global_event {
    enum global_event_kind kind;
    const char *table;
    const char *region; /* the peer, or NULL */
    uint64_t table_id;
    uint64_t rows, bytes;
    uint64_t latency_ms;     /* ACKNOWLEDGED: of the oldest row */
    uint64_t write_units;    /* RECEIVED, INDEXED */
    uint64_t index_table_id; /* INDEXED */
    const char *text;
};

/* These functions never block. Requests are copied before they return. */
struct global_env {
    /* Send to the leader of the group that has request->key, with retries for a few seconds. */
    void (*call_group)(void *user, uint64_t table_id, const Tercet__Pb__GroupRequest *request,
                       global_group_done *done, void *arg);
    /* Send to one of the region's replicators. Fails quickly if the region is known to be
     * unreachable, and with TC_ENOTFOUND if it was not added. */
    void (*call_region)(void *user, const char *region, const Tercet__Pb__RegionRequest *request,
                        uint32_t deadline_ms, global_region_done *done, void *arg);
    /* Return true if the table has write capacity for more replicated writes. */
    bool (*admits)(void *user, const Tercet__Pb__TableDescriptor *d);
    void (*report)(void *user, const struct global_event *event);
    /* The table's record was written: notify tercet-streams if a capture is changing. */
    void (*table_written)(void *user, const Tercet__Pb__TableDescriptor *d);
    /* global_maintain, or global_tick, has work earlier than it announced. */
    void (*wake_maintain)(void *user);
    void (*wake_tick)(void *user);
    uint64_t (*wall_ms)(void *user); /* the cluster time if it is known, or else this machine's */
    uint64_t (*mono_ms)(void *user);
    uint64_t (*random)(void *user);
    void *user;
};

/* The blocking functions. `user` is that of the task. */
struct global_task_env {
    /* Block until `resume` is called for this task. It may return earlier. */
    void (*suspend)(void *user);
    void (*resume)(void *user); /* does not block */
    /* Return false, possibly earlier, if the daemon is stopping. */
    bool (*pause)(void *user, uint64_t ms);
};

#endif
