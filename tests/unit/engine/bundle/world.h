/* Groups with logs of known content, and archivers that share one store. Each archiver may be
 * killed between any two of its calls to the store. */
#ifndef TEST_BUNDLE_WORLD_H
#define TEST_BUNDLE_WORLD_H

#include "base/prng.h"
#include "engine/archive/tails.h"
#include "engine/intake/intake.h"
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
    WORLD_ARCHIVERS = 3,
};

/* One archiver's view of the store, with fault injection. */
struct gate {
    struct objstore store;
    struct objstore *inner;
    struct tc_prng *prng;
    uint64_t calls; /* all calls except get and remove, which S3 bills as PUT or LIST */
    uint64_t gets;
    uint64_t left;   /* calls until it is killed; UINT64_MAX: never */
    bool lists_late; /* listings are sometimes stale */
    bool hides_last; /* every listing lacks its last key */
    bool denies_removal;
    /* If set, this is called once, before the next put returns. */
    void (*after_put)(void *user);
    void (*before_call)(void *user); /* may be NULL */
    void *user;
};

struct world_log {
    uint64_t chain[WORLD_LOG + 1];
    uint64_t committed;
    uint64_t acked; /* highest acknowledged index */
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
/* Kill the archiver and start a new one. */
void world_restart(struct world *w, size_t archiver);
void world_entries(const struct world *w, uint64_t group_id, uint64_t first, uint64_t last,
                   struct tc_buf *out);
/* Act as a leader: query the archive's end and upload up to `count` entries after it. The reply may
 * be deferred until world_flush. */
tc_err world_offer(struct world *w, size_t archiver, uint64_t group_id, uint64_t count,
                   bool *ret_waits);
/* Store the next bundle and apply the deferred replies. */
tc_err world_flush(struct world *w, size_t archiver);
/* Run one step of intake_maintain. Like the calls above, this checks the invariants afterwards. */
bool world_maintain(struct world *w, size_t archiver);
/* Check that a reader finds every acknowledged entry, with the content that was written. */
void world_check(struct world *w, uint64_t group_id);

void test_requests(void **state);    /* test_requests.c */
void test_interleaved(void **state); /* test_interleaved.c */

/* test_forks.c */
void test_forks(void **state);
void test_fork_of_a_trimmed_log(void **state);
void test_search_for_the_fork_point(void **state);

/* test_reader.c */
void test_reader_keeps_the_end_of_a_long_tail(void **state);
void test_reader_rereads_dropped_entries(void **state);
void test_reader_forgets_ended_groups(void **state);

/* test_sharing.c */
void test_overtaken_bundle_is_kept(void **state);
void test_archivers_take_turns(void **state);
void test_reads_what_another_archived(void **state);
void test_damage_does_not_shorten_a_tail(void **state);
void test_unlisted_group_keeps_its_tail(void **state);
void test_awaited_query_sees_what_another_archived(void **state);
void test_election_guard_sees_what_another_archived(void **state);
void test_election_guard_survives_deleted_bundles(void **state);
void test_compacts_after_another_archiver(void **state);
void test_reader_drops_obsolete_entries(void **state);

/* test_trim.c */
void test_trim_delay_spans_restarts(void **state);
void test_trim_resumes_after_a_wrong_clock(void **state);
void test_failed_trim_is_reported_and_retried(void **state);
void test_idle_archiver_notices_a_repair(void **state);
void test_trim_backlog_does_not_delay_compaction(void **state);
void test_reused_number_with_a_stale_listing(void **state);
void test_leftover_bundle_is_not_acknowledged(void **state);
void test_interrupted_read_acknowledges_nothing(void **state);

#endif
