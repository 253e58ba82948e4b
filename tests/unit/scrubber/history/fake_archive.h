/* A simulated archive of several groups, and two storage nodes that hold some of the groups. */
#ifndef TC_TESTS_SCRUBBER_FAKE_ARCHIVE_H
#define TC_TESTS_SCRUBBER_FAKE_ARCHIVE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/entry/entry.h"
#include "core/paxos/paxos.h"
#include "engine/archive/tails.h"
#include "env/sim/sim.h"
#include "restore/history/history.h"

enum {
    FAKE_ARCHIVE_LOGS_MAX = 8,
    FAKE_ARCHIVE_NODES = 2,
};

struct fake_archive_log {
    uint64_t group_id, table_id;
    uint64_t generation;        /* of new entries */
    struct paxos_mark at;       /* its last entry */
    struct paxos_mark stored;   /* the last one that is archived */
    uint64_t first_ms, last_ms; /* times of the writes that are not archived yet */
    struct tc_buf entries;      /* entries that are not archived yet */
    struct archive_manifest manifest;
    bool held;           /* the nodes hold the group */
    uint64_t deleted_ms; /* a pause that reaches this time clears `held`; 0: never */
};

struct fake_archive {
    struct sim_fs *fs;
    struct objstore *store;
    struct scrub_env env;
    struct scrub_nodes nodes;
    struct fake_archive_log logs[FAKE_ARCHIVE_LOGS_MAX];
    size_t count;
    uint64_t now_ms; /* the logs' clock */
    uint32_t marks;
    uint64_t bundles; /* number of bundles */
    bool bundled;     /* archive everything after a log's first segment in bundles */
    bool lags;        /* scrub markers are not archived */
    bool wiped;       /* the nodes report their groups but reject scrub markers for them */
    bool unreachable;
};

void fake_archive_init(struct fake_archive *s);
void fake_archive_deinit(struct fake_archive *s);
struct fake_archive_log *fake_archive_log_new(struct fake_archive *s, uint64_t group_id,
                                              uint64_t table_id);
/* Append one entry at now_ms, and advance now_ms by one. */
void fake_archive_append(struct fake_archive *s, struct fake_archive_log *l, uint16_t type,
                         struct tc_slice body);
/* Append a WRITE of one row. An empty item deletes the row. */
void fake_archive_put(struct fake_archive *s, struct fake_archive_log *l, struct tc_slice key,
                      struct tc_slice item);
/* Append a scrub marker. */
void fake_archive_mark(struct fake_archive *s, struct fake_archive_log *l);
void fake_archive_archive(struct fake_archive *s, struct fake_archive_log *l);
/* Exchange the content of the newest bundle with `other`. */
void fake_archive_swap_bundle(struct fake_archive *s, struct tc_buf *other);
/* Split the group at the key. */
void fake_archive_split(struct fake_archive *s, struct fake_archive_log *l, struct tc_slice key,
                        struct fake_archive_log *ret_children[2]);
/* Seal the right one of two adjacent groups. fake_archive_merge then merges them. */
void fake_archive_seal(struct fake_archive *s, struct fake_archive_log *left,
                       struct fake_archive_log *right);
struct fake_archive_log *fake_archive_merge(struct fake_archive *s, struct fake_archive_log *left,
                                            struct fake_archive_log *right);

#endif
