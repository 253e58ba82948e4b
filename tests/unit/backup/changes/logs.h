/* A test archive that is built entry by entry. None of its groups exists on a node. */
#ifndef TC_TESTS_SCRUBBER_LOGS_H
#define TC_TESTS_SCRUBBER_LOGS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/entry/entry.h"
#include "core/paxos/paxos.h"
#include "core/txn/txn.h"
#include "engine/archive/tails.h"
#include "env/sim/sim.h"
#include "scrub/run/run.h"

enum {
    LOGS_TABLE = 3,
    LOGS_GROUPS_MAX = 5,
    LOGS_NOW_MS = 1000000,
};

struct logs_group {
    struct archive_manifest m;
    struct tc_buf entries; /* entries since the last segment */
    struct archive_segment segment;
    struct paxos_mark at;
};

struct logs {
    struct sim_fs *fs;
    struct objstore *store;
    struct scrub_env env;
    struct scrub_nodes nodes; /* empty */
    struct logs_group group[LOGS_GROUPS_MAX];
    size_t count;
};

/* Create the archive, with a table record in group 1 that lists only group 7. */
void logs_init(struct logs *l);
void logs_deinit(struct logs *l);
/* Add a group that starts where `parent` was split, or at index 0 if parent is NULL. */
struct logs_group *logs_group(struct logs *l, uint64_t group_id, const struct logs_group *parent);
void logs_entry(struct logs_group *g, uint16_t type, struct tc_slice body);
void logs_write(struct logs_group *g, uint64_t ms, const struct entry_mutation *m, size_t count);
/* Store the entries since the previous segment as a new segment. */
void logs_cut(struct logs *l, struct logs_group *g);
/* Store a snapshot with these items, which must be complete and sorted. ms is its newest write. */
void logs_snapshot(struct logs *l, struct logs_group *g, uint64_t ms,
                   const struct entry_mutation *items, size_t count);
/* Store the manifests, and bundle the entries that are in no segment. Call this once. */
void logs_store(struct logs *l);

#endif
