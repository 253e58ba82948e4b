/* A table in memory whose groups are split and merged at random, and its archive. */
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
#include "scrub/pass/lineage.h"

enum {
    FAMILY_KEYS = 60,
    FAMILY_STEPS = 400, /* one a millisecond, from the first on */
    FAMILY_GROUPS_MAX = FAMILY_STEPS + 1,
    FAMILY_KEY_BYTES = 10,
};

struct family_group {
    struct archive_manifest m;
    uint32_t first, end; /* its keys: [first, end) */
    uint64_t made_ms, ended_ms;
    struct paxos_mark at;
    struct tc_buf entries; /* that are not archived yet */
    uint64_t segment_first, segment_chain, first_ms, last_ms;
    uint64_t written_ms;
    struct tc_buf newest; /* the entries of the newest segment */
    struct archive_segment newest_is;
};

struct family {
    struct tc_prng rng;
    struct sim_fs *fs;
    struct objstore *store;
    struct pass_env env;
    uint64_t now_ms;
    struct family_group groups[FAMILY_GROUPS_MAX]; /* [1 .. count], by their ids */
    size_t count;
    bool folds; /* for tests: family_fold is called between two looks */
    uint32_t values[FAMILY_STEPS + 1]
                   [FAMILY_KEYS]; /* what stood there at the end of each ms; 0: nothing */
};

/* Lives through all steps and archives them, the end of many logs in a bundle. snapshots: of so
 * many in a hundred steps. */
void family_live(struct family *f, uint64_t seed, uint32_t snapshots);
/* What bundles have becomes segments that manifests name, as the archiver does it. */
void family_fold(const struct family *f);
void family_deinit(struct family *f);
struct tc_slice family_key(uint32_t n, uint8_t out[FAMILY_KEY_BYTES]);
/* The groups that covered the table at that time. */
size_t family_groups_at(const struct family *f, uint64_t at_ms, uint64_t ret[FAMILY_GROUPS_MAX]);

#endif
