/* The threads of tercet-streams, and the I/O that they give to the stream service
 * (services/streams/serve).
 *
 * Workers serve requests, checkers run stream_maintain, and one thread runs stream_discover. A
 * thread holds shell.lock except while it waits or does I/O. Unless noted, the lock guards every
 * field and must be held to call the functions below. */
#ifndef TC_SERVICES_STREAMS_SHELL_H
#define TC_SERVICES_STREAMS_SHELL_H

#include "cluster/catalog/shared.h"
#include "daemon/archive/archive.h"
#include "daemon/pool.h"
#include "daemon/rpc/daemon_rpc.h"
#include "daemon/rpc/stop_token.h"
#include "engine/archive/identity.h"
#include "engine/archive/tails.h"
#include "env/posix/posix.h"
#include "metrics.h"
#include "options.h"
#include "streams/serve/service.h"

enum {
    SHELL_METHODS = 5,
    SHELL_CALLS_MAX = 1024, /* queued or running */
};

struct shell_thread {
    struct shell *shell;
    struct stop_token *stop_token;
    struct objstore *archive; /* for segments; opened on first use */
};

struct shell_cluster {
    struct catalog_shared catalog; /* its calls release shell.lock */
    struct tc_map addresses;       /* by store uuid */
    struct tc_map hung; /* by address: the time (uint64_t) until which a store gets no requests */
    uint64_t time_ms, time_mono_ms;
};

struct shell_archive {
    struct daemon_archive *access;
    pthread_mutex_t lock; /* guards the next three fields; never taken while shell.lock is held */
    uint64_t loaded_ms;
    struct objstore *store;      /* NULL until it could be opened */
    struct archive_tails *tails; /* NULL until a manifest is loaded */

    size_t users;
    uint64_t used_ms; /* when a read last ended, or began while there were no users */
    enum archive_ownership ownership;
    bool unreachable; /* at the last check */
};

struct shell {
    /* constant while the threads run */
    struct daemon *daemon;
    struct rpc *rpc;
    struct streams_options options;
    struct streams_metrics metrics;
    struct shell_thread *threads;
    size_t thread_count;
    struct shell_method {
        struct shell *shell;
        size_t number;
    } methods[SHELL_METHODS];

    /* These have their own locks, so that RPC threads never wait long. */
    struct daemon_pool workers, checkers, discovery;

    pthread_mutex_t lock;
    pthread_cond_t check_due;
    bool stopping;
    struct stream_service *service;
    struct shell_cluster cluster;
    struct shell_archive archive;
    char not_ready[512];            /* empty if the daemon is ready */
    uint64_t age_minute, age_ms[2]; /* the greatest iterator age of this minute and the last */
};

/* ---- shell_threads.c; the first four functions are called without the lock */

void shell_init(struct shell *s, struct daemon *d, struct daemon_archive *archive);
TC_MUST_USE tc_err shell_start(struct shell *s, struct rpc *rpc);
/* Respond to all calls and end the threads. Call it before the RPC layer stops. */
void shell_stop(struct shell *s);
void shell_deinit(struct shell *s);
struct stream_task shell_task(struct shell_thread *thread);
/* Log and count the task's result, and free its memory. */
void shell_task_end(struct stream_task *t, tc_err err);
void shell_pause(void *thread, uint64_t ms);

/* ---- shell_calls.c; called without the lock */

void shell_methods(struct shell *s, struct rpc_method ret_methods[SHELL_METHODS]);
void shell_serve_queued(void *thread, struct tc_list *link);

/* ---- shell_cluster.c and shell_archive.c, mostly the functions of stream_env */

void shell_open_catalog(struct shell *s);
tc_err shell_read_log(void *thread, const Tercet__Pb__Member *member,
                      const Tercet__Pb__ReadLogRequest *request, struct tc_buf *ret_reply);
tc_err shell_system_generation(void *thread, uint64_t *ret_generation);
tc_err shell_cluster_ms(void *thread, uint64_t *ret_ms);

tc_err shell_load_manifest(void *thread, uint64_t group_id, struct archive_manifest *ret_manifest,
                           bool *ret_doubtful);
tc_err shell_read_segment(void *thread, uint64_t group_id, const struct archive_segment_ref *ref,
                          struct tc_buf *ret_entries);
/* Forget the bundles if they are unused, or if one was damaged and may have been repaired. */
void shell_drop_bundles(struct shell *s);
/* Errors, described in t->problem: TC_ENOTFOUND if no cluster has written to the archive, and
 * TC_EUNAVAILABLE if it is unreadable or belongs to another cluster. */
TC_MUST_USE tc_err shell_check_archive(struct stream_task *t);
/* Return true if the object store fails or hangs. That is an outage, not a wrong configuration. */
bool shell_archive_is_down(const struct shell *s);

/* ---- shell_metrics.c; the first three functions are called without the lock */

void shell_watch_metrics(struct shell *s);
bool shell_ready(struct shell *s, struct tc_buf *ret_why);
void shell_status(struct shell *s, struct tc_buf *ret_json);
void shell_note_age(struct shell *s, uint64_t age_ms);

#endif
