/* A simulated archive of several groups, and two storage nodes that hold some of the groups. */
#ifndef TC_TESTS_SCRUBBER_SHELF_H
#define TC_TESTS_SCRUBBER_SHELF_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/entry/entry.h"
#include "core/paxos/paxos.h"
#include "engine/archive/tails.h"
#include "env/sim/sim.h"
#include "restore/past/past.h"

enum {
    SHELF_LOGS_MAX = 8,
    SHELF_NODES = 2,
};

struct shelf_log {
    uint64_t group_id, table_id;
    struct paxos_mark at;       /* its last entry */
    struct paxos_mark stored;   /* the last one that is archived */
    uint64_t first_ms, last_ms; /* times of the writes that are not archived yet */
    struct tc_buf entries;      /* entries that are not archived yet */
    struct archive_manifest manifest;
    bool held; /* the nodes hold the group */
};

struct shelf {
    struct sim_fs *fs;
    struct objstore *store;
    struct pass_env env;
    struct pass_nodes nodes;
    struct shelf_log logs[SHELF_LOGS_MAX];
    size_t count;
    uint64_t now_ms; /* the logs' clock */
    uint32_t marks;
    uint64_t bundles; /* number of bundles */
    bool bundled;     /* archive everything after a log's first segment in bundles */
    bool lags;        /* scrub markers are not archived */
    bool wiped;       /* the nodes report their groups but reject scrub markers for them */
    bool silent;
};

void shelf_init(struct shelf *s);
void shelf_deinit(struct shelf *s);
struct shelf_log *shelf_log_new(struct shelf *s, uint64_t group_id, uint64_t table_id);
/* Append one entry at now_ms, and advance now_ms by one. */
void shelf_append(struct shelf *s, struct shelf_log *l, uint16_t type, struct tc_slice body);
/* Append a WRITE of one row. An empty item deletes the row. */
void shelf_put(struct shelf *s, struct shelf_log *l, struct tc_slice key, struct tc_slice item);
void shelf_archive(struct shelf *s, struct shelf_log *l);
/* Exchange the content of the newest bundle with `other`. */
void shelf_swap_bundle(struct shelf *s, struct tc_buf *other);
/* Split the group at the key. */
void shelf_split(struct shelf *s, struct shelf_log *l, struct tc_slice key,
                 struct shelf_log *ret_children[2]);
/* Seal the right one of two adjacent groups. shelf_merge then merges them. */
void shelf_seal(struct shelf *s, struct shelf_log *left, struct shelf_log *right);
struct shelf_log *shelf_merge(struct shelf *s, struct shelf_log *left, struct shelf_log *right);

#endif
