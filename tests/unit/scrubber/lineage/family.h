/* An in-memory table whose groups are split and merged at random, and its archive. */
#ifndef TC_TESTS_SCRUBBER_FAMILY_H
#define TC_TESTS_SCRUBBER_FAMILY_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/prng.h"
#include "core/paxos/paxos.h"
#include "engine/archive/tails.h"
#include "engine/btree/btree.h"
#include "env/sim/sim.h"
#include "scrub/lineage/lineage.h"

enum {
    FAMILY_KEYS = 60,
    FAMILY_STEPS = 400, /* one step per millisecond, starting at 1 */
    FAMILY_GROUPS_MAX = FAMILY_STEPS + 1,
    FAMILY_KEY_BYTES = 10,
};

struct family_group {
    struct archive_manifest m;
    uint32_t first, end; /* its keys: [first, end) */
    uint64_t made_ms, ended_ms;
    struct paxos_mark at;
    struct tc_buf entries; /* entries that are not archived yet */
    uint64_t segment_first, segment_chain, first_ms, last_ms;
    uint64_t written_ms;
    struct tc_buf newest; /* the entries of the newest segment */
    struct archive_segment newest_is;
};

struct family {
    struct tc_prng rng;
    struct sim_fs *fs;
    struct objstore *store;
    struct scrub_env env;
    uint64_t now_ms;
    struct family_group groups[FAMILY_GROUPS_MAX]; /* indexed by group ID, from 1 */
    size_t count;
    bool folds; /* call family_fold between opening a lineage and reading it */
    uint32_t values[FAMILY_STEPS + 1][FAMILY_KEYS]; /* values after each ms; 0: no item */
};

/* Run all steps and archive them, leaving the end of many logs in a bundle. `snapshots` is the
 * percentage of steps that take a snapshot. */
void family_simulate(struct family *f, uint64_t seed, uint32_t snapshots);
/* Turn the bundled log into segments that the manifests list, as the archiver does. */
void family_fold(const struct family *f);
void family_deinit(struct family *f);
struct tc_slice family_key(uint32_t n, uint8_t out[FAMILY_KEY_BYTES]);
/* List the groups that covered the table at at_ms, and return their number. */
size_t family_groups_at(const struct family *f, uint64_t at_ms, uint64_t ret[FAMILY_GROUPS_MAX]);

#endif
