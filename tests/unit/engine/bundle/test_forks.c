/* A restore cuts a group's archive at a restore point, and the log continues on a new timeline.
 * This must work however often the restore is killed. */
#include "world.h"

#include "base/crc32c.h"
#include "core/paxos/paxos.h"

enum {
    GROUP = 1,
    KILLS = 40, /* more calls than it takes */
};

/* Offer one entry of a new timeline after index `at`. */
static tc_err fork_at(struct world *w, uint64_t at, struct intake_reply *ret) {
    struct paxos_entry e = {.index = at + 1, .ballot = UINT64_C(1) << 40, .type = 1};
    struct tc_buf entries = {0};
    uint64_t before = w->logs[GROUP].chain[at];
    e.body_crc = tc_crc32c(0, "", 0);
    e.chain = paxos_chain(GROUP, before, &e);
    const struct archive_entry archived = {.index = e.index,
                                           .ballot = e.ballot,
                                           .chain = e.chain,
                                           .type = e.type,
                                           .body_crc = e.body_crc,
                                           .body = TC_SLICE_EMPTY};
    archive_entry_encode(&archived, &entries);
    struct intake_offer o = {.segment = {.group_id = GROUP,
                                         .table_id = 8,
                                         .first = at + 1,
                                         .last = at + 1,
                                         .chain_before = before,
                                         .chain_after = e.chain,
                                         .entries = tc_buf_slice(&entries)},
                             .node = TC_SLICE_LIT("restore"),
                             .replica_id = 1,
                             .forced_index = at + 1,
                             .forced_chain = e.chain};
    tc_err err = intake_handle_offer(w->in[0], &o, ret);
    if (err == TC_OK)
        assert_string_equal(ret->problem, "");
    assert_true(err != TC_OK || (ret->archived == at + 1 && ret->archived_chain == e.chain));
    tc_buf_deinit(&entries);
    return err;
}

static void run_restore(uint64_t seed, uint64_t kill_after) {
    struct world *w = world_new(seed);
    struct intake_reply reply;
    bool waits;
    for (int i = 0; i < 12; i++) {
        OK(world_offer(w, 0, GROUP, 1 + tc_prng_below(&w->prng, 60), &waits));
        OK(world_flush(w, 0));
    }
    uint64_t at = w->logs[GROUP].acked - tc_prng_below(&w->prng, 200) % w->logs[GROUP].acked;
    world_restart(w, 0);
    w->gates[0].left = kill_after;
    for (int kills = 0; kills < 3 && fork_at(w, at, &reply) != TC_OK; kills++) {
        world_restart(w, 0);
        w->gates[0].left = kills < 2 ? tc_prng_below(&w->prng, KILLS) : UINT64_MAX;
    }
    world_restart(w, 0);
    OK(fork_at(w, at, &reply));
    world_free(w);
}

void test_forks(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= 5; seed++)
        for (uint64_t kill_after = 0; kill_after < KILLS; kill_after++)
            run_restore(seed, kill_after);
}
