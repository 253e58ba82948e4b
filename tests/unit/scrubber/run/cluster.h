/* Three in-memory storage nodes that hold one group and respond to the scrubber's requests. */
#ifndef TC_TESTS_SCRUBBER_CLUSTER_H
#define TC_TESTS_SCRUBBER_CLUSTER_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "engine/archive/manifest.h"
#include "engine/archive/snapshot.h"
#include "engine/btree/btree.h"
#include "engine/reference/reference.h"
#include "env/sim/sim.h"
#include "scrub/run/run.h"

enum {
    CLUSTER_NODES = 3,
    CLUSTER_GID = 7,
};

struct cluster_node {
    char addr[16];
    char name[16];
    char path[16];
    struct btree *tree;
    bool unreachable;
    bool leads;
    bool gone;     /* its replica is deleted */
    bool left;     /* it is no longer a storage member */
    bool leaves;   /* it leaves the group during the page check */
    uint32_t busy; /* number of vector requests that fail with "not applied yet" */
    uint64_t chain;
};

enum {
    CLUSTER_ENTRIES_MAX = 2048,
    CLUSTER_SEGMENT_ENTRIES = 100,
    CLUSTER_BEGAN_MS = 1000,      /* entry i is written i ms after this time */
    CLUSTER_REVERIFY_MS = 100000, /* interval after which verified objects are read again */
};

struct cluster {
    struct sim_fs *fs;
    struct archive_entry log[CLUSTER_ENTRIES_MAX + 1]; /* indexed from 1 to `index` */
    struct tc_buf bodies[CLUSTER_ENTRIES_MAX + 1];
    struct objstore *store;
    struct cluster_node node[CLUSTER_NODES];
    uint64_t index;
    uint64_t leader_round;
    uint64_t period; /* of new entries, whose change lists stay empty */
    const char *addrs[CLUSTER_NODES];
    struct scrub_env env;
    void (*after_page)(struct cluster *c); /* called when a page of rows or keys has been read */
    uint64_t paused_ms;
    uint64_t elected_ms;  /* no scrub marker is logged until the run has paused this long */
    uint64_t deleted_ms;  /* all replicas are deleted once the run has paused this long; 0: never */
    char waited_for[200]; /* the last wait that the run reported */
    bool waits;           /* that wait has not ended */
};

void cluster_init(struct cluster *c);
void cluster_deinit(struct cluster *c);
/* Store an item on every node and append the write to the log. */
void cluster_put(struct cluster *c, uint32_t key, const char *value);
void cluster_put_row(struct cluster *c, struct tc_slice key, const char *value);
/* Assert that the reference has exactly the items of the first node. */
void cluster_expect_items(const struct cluster *c, struct reference *made);
/* Flip a bit of a page in node i's B-tree file. */
void cluster_corrupt_page(struct cluster *c, size_t i, uint64_t page);
void cluster_checkpoint(struct cluster *c);
/* Archive the log up to `index` in segments, with a snapshot at snapshot_index (0: none). In the
 * snapshot, item `wrong` (0: none) differs from the log, but the checksums match the snapshot. */
void cluster_archive(struct cluster *c, uint64_t index, uint64_t snapshot_index, uint32_t wrong);
/* Archive the rest of the log as one more segment, retrying if the manifest changes concurrently.
 */
void cluster_archive_more(struct cluster *c);
/* Get the file path and the object key of segment number n. */
void cluster_segment_path(const struct cluster *c, size_t n, char ret_path[256], const char **key);
Tercet__Pb__ScrubGroup *cluster_scrub(struct cluster *c);
const Tercet__Pb__ScrubCheck *cluster_check(const Tercet__Pb__ScrubGroup *g, const char *name);

#endif
