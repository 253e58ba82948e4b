/* Groups with logs of known content, and archivers that share one store; each may be killed between
 * any two of its calls to it. */
#ifndef TEST_BUNDLE_WORLD_H
#define TEST_BUNDLE_WORLD_H

#include "archiver/intake/intake.h"
#include "base/prng.h"
#include "engine/archive/tails.h"
#include "env/sim/sim.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define OK(expr) assert_int_equal((expr), TC_OK)

enum {
    WORLD_LOG = 4000,
    WORLD_GROUPS = 12,
    WORLD_ARCHIVERS = 2,
};

/* What an archiver sees of the store. */
struct gate {
    struct objstore store;
    struct objstore *inner;
    struct tc_prng *prng;
    uint64_t calls; /* of all kinds but get and remove: what S3's price list calls PUT and LIST */
    uint64_t gets;
    uint64_t left;   /* calls before it is killed; UINT64_MAX: it is not */
    bool lists_late; /* now and then */
};

struct world_log {
    uint64_t chain[WORLD_LOG + 1];
    uint64_t committed;
    uint64_t acked; /* archived, as an answer said */
};

struct world {
    struct tc_prng prng;
    struct sim_fs *disk;
    struct objstore *honest;
    struct gate gates[WORLD_ARCHIVERS];
    struct intake *in[WORLD_ARCHIVERS];
    struct world_log logs[WORLD_GROUPS + 1]; /* by group id */
    uint64_t now_ms;
    uint64_t hold_bytes;
};

struct world *world_new(uint64_t seed);
void world_free(struct world *w);
/* The archiver ends as it is, and a new one begins. */
void world_restart(struct world *w, size_t archiver);
void world_entries(const struct world *w, uint64_t group_id, uint64_t first, uint64_t last,
                   struct tc_buf *out);
/* A leader asks where the archive ends and offers what is behind, at most count entries. The answer
 * may wait for world_flush. */
tc_err world_offer(struct world *w, size_t archiver, uint64_t group_id, uint64_t count,
                   bool *ret_waits);
/* And takes the answers of those that wait. */
tc_err world_flush(struct world *w, size_t archiver);
/* Run one step of intake_tend. Like the calls above, this checks the invariants afterwards. */
bool world_maintain(struct world *w, size_t archiver);
/* Whoever reads the archive finds all that was called archived, and it is what was written. */
void world_check(struct world *w, uint64_t group_id);

void test_requests(void **state); /* test_requests.c */
void test_forks(void **state);    /* test_forks.c */

#endif
