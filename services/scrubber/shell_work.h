/* Performs a scrub run: provides its environment, skips idle groups and those of other scrubbers,
 * and publishes results and progress.
 *
 * Threads: the scrub thread only, except that any thread may read `progress`.
 */
#ifndef TC_SERVICES_SCRUBBER_SHELL_WORK_H
#define TC_SERVICES_SCRUBBER_SHELL_WORK_H

#include "cluster/catalog/stores.h"
#include "daemon/rpc/stop_token.h"
#include "engine/archive/timeline.h"
#include "env/posix/posix.h"
#include "scrubber/shell_peers.h"
#include "scrubber/shell_progress.h"
#include "scrubber/shell_records.h"
#include "scrubber/shell_run.h"

struct work {
    struct run_config config;
    struct stop_token *stop_token; /* a counted reference */
    struct posix_fs fs;
    struct posix_clock clock;
    struct objstore *store;          /* the archive; NULL: none is configured */
    struct scrub_verified *verified; /* recently verified archive objects */
    struct records records;          /* format level and retention, from the system tables */
    uint64_t swept_ns;               /* when ended groups were last collected; 0: never */
    bool system_is_clean;            /* group 1 matched its archive in the last deep scrub */
    uint64_t restore_point_ms;       /* the latest restore point of the whole cluster */
    bool shared; /* the store supports put-if-absent, which concurrent writers need */
    struct scrub_env env;
    struct archive_timeline timeline;
    bool owns_archive;      /* as checked at the start of this run */
    bool scratch_failed;    /* in this deep run */
    uint64_t paused_ns;     /* when the last pause ended */
    bool is_urgent;         /* a client is waiting for this run, so it is not throttled */
    struct catalog catalog; /* each run discovers the stores; each user disconnects it */
    struct peers peers;
    struct progress progress;
    struct scrub_schedule *schedule;
    struct tc_map planned_indexes; /* during a deep run: table ID -> struct scrub_global_index */
    uint64_t quick_ns;             /* when the next quick run is due */
    uint64_t deep_ns;
};

struct work_request {
    uint64_t group_id; /* 0: every group */
    enum scrub_depth depth;
    bool demanded; /* requested by a client; everything is scrubbed, whether or not it is due */
};

/* Errors: TC_EINVAL (archive URL); w then needs no cleanup. */
TC_MUST_USE tc_err work_init(struct work *w, const struct run_config *config);
void work_deinit(struct work *w);
/* Perform one scrub run. Return false if it was interrupted by shutdown. */
bool work_run_scrub(struct work *w, const struct work_request *what);

/* ---- the steps of a run */

bool work_is_stopping(struct work *w);
/* Return true if this scrubber is responsible for the group or index. Otherwise its results are
 * dropped at the end of the run. */
bool work_claims(struct work *w, uint64_t id);
/* Scrub one group or index, and publish the result. */
void work_scrub_group(struct work *w, struct scrub_nodes *nodes, uint64_t group_id,
                      const struct work_request *what);
void work_scrub_index(struct work *w, const struct scrub_nodes *nodes,
                      const struct scrub_global_index *which, const struct work_request *what);
/* In the middle of a scheduled deep run, perform a quick run if one is due. That replaces the
 * responses in `nodes`. */
void work_compare_replicas_if_due(struct work *w, struct scrub_nodes *nodes);

#endif
