/* An archive of several groups, and a storage node that holds some of them. */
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
    uint64_t first_ms, last_ms; /* writes that are not archived */
    struct tc_buf entries;      /* likewise */
    struct archive_manifest manifest;
    bool held; /* by the nodes */
};

struct shelf {
    struct sim_fs *fs;
    struct objstore *store;
    struct pass_env env;
    struct pass_nodes nodes;
    struct shelf_log logs[SHELF_LOGS_MAX];
    size_t count;
    uint64_t now_ms; /* by the logs' clock */
    uint32_t marks;
    uint64_t bundles; /* so many there are */
    bool bundled;     /* whatever follows on the first segment of a log */
    bool lags;        /* marks are not archived */
    bool wiped;       /* the nodes do not know what they said they hold */
    bool silent;
};

void shelf_init(struct shelf *s);
void shelf_deinit(struct shelf *s);
struct shelf_log *shelf_log_new(struct shelf *s, uint64_t group_id, uint64_t table_id);
/* One entry at now_ms, a millisecond later than the one before. */
void shelf_append(struct shelf *s, struct shelf_log *l, uint16_t type, struct tc_slice body);
/* A WRITE of one row; an empty item deletes it. */
void shelf_put(struct shelf *s, struct shelf_log *l, struct tc_slice key, struct tc_slice item);
void shelf_archive(struct shelf *s, struct shelf_log *l);
/* The newest bundle and other take each other's place. */
void shelf_swap_bundle(struct shelf *s, struct tc_buf *other);
/* The log ends in two others, parted at the key. */
void shelf_split(struct shelf *s, struct shelf_log *l, struct tc_slice key,
                 struct shelf_log *ret_children[2]);
/* Of two neighbours the right one is sealed; shelf_merge makes one of both then. */
void shelf_seal(struct shelf *s, struct shelf_log *left, struct shelf_log *right);
struct shelf_log *shelf_merge(struct shelf *s, struct shelf_log *left, struct shelf_log *right);

#endif
