/* The memory of a process that keeps reading bundles. */
#include "world.h"

#include "base/crc32c.h"
#include "core/paxos/paxos.h"

enum {
    BODY_BYTES = 300000,
    ENTRIES = 24,
};

/* Archive one large entry of group 1. */
static void archive_large_entry(struct world *w, uint64_t index) {
    static const uint8_t body[BODY_BYTES];
    uint64_t *chain = w->logs[1].chain;
    const uint32_t crc = tc_crc32c(0, body, sizeof body);
    const struct paxos_entry logged = {
        .index = index, .ballot = 4, .type = 2, .body_crc = crc, .body_len = sizeof body};
    chain[index] = paxos_chain(1, chain[index - 1], &logged);
    const struct archive_entry e = {.index = index,
                                    .ballot = 4,
                                    .chain = chain[index],
                                    .type = 2,
                                    .body_crc = crc,
                                    .body = tc_slice(body, sizeof body)};
    struct tc_buf entries = {0};
    archive_entry_encode(&e, &entries);
    const struct intake_offer o = {.segment = {.group_id = 1,
                                               .table_id = 8,
                                               .first = index,
                                               .last = index,
                                               .chain_before = chain[index - 1],
                                               .chain_after = chain[index],
                                               .entries = tc_buf_slice(&entries)},
                                   .node = TC_SLICE_LIT("storage-a"),
                                   .replica_id = 1,
                                   .format_level = 2};
    struct intake_reply reply = {0};
    OK(intake_handle_offer(w->in[0], &o, &reply));
    OK(intake_flush(w->in[0], w->now_ms));
    (void)world_maintain(w, 0);
    tc_buf_deinit(&entries);
}

static void expect_log(struct world *w, struct archive_tails *t, uint64_t group_id, uint64_t last) {
    struct archive_manifest m = {0};
    uint64_t chain = 0;
    OK(archive_log_load(w->honest, t, group_id, &m));
    OK(archive_manifest_check(&m, NULL));
    assert_int_equal(archive_manifest_last(&m, &chain), last);
    assert_int_equal(chain, w->logs[group_id].chain[last]);
    assert_null(archive_tails_violation(t));
    archive_manifest_deinit(&m);
}

void test_reader_keeps_the_end_of_a_long_tail(void **state) {
    (void)state;
    struct world *w = world_new(6);
    struct archive_tails *t = archive_tails_new_reader(w->honest);
    intake_hold_bytes(w->in[0], UINT32_MAX);
    for (uint64_t i = 1; i <= ENTRIES; i++) {
        archive_large_entry(w, i);
        expect_log(w, t, 1, i);
        assert_true(t->bytes / 2 < ARCHIVE_TAIL_BYTES);
    }
    assert_true(archive_tails_find(t, 1)->dropped > 0);
    archive_tails_free(t);
    world_free(w);
}

/* With its first manifest put back, the group looks as if its tail had grown without limit. */
void test_reader_rereads_dropped_entries(void **state) {
    (void)state;
    struct world *w = world_new(6);
    struct archive_tails *t = archive_tails_new_reader(w->honest);
    struct archive_manifest first = {0}, newest = {0};
    intake_hold_bytes(w->in[0], UINT32_MAX);
    bool waits;
    for (int i = 0; i < 2; i++) /* the tail of group 2 keeps the floor low */
        OK(world_offer(w, 0, 2, 1, &waits));
    archive_large_entry(w, 1);
    OK(archive_manifest_load(w->honest, 1, &first));
    for (uint64_t i = 2; i <= ENTRIES; i++)
        archive_large_entry(w, i);
    OK(archive_manifest_load(w->honest, 1, &newest));
    first.version = newest.version;
    OK(archive_manifest_store(w->honest, &first));
    expect_log(w, t, 1, ENTRIES);
    assert_true(t->bytes / 2 > ARCHIVE_TAIL_BYTES);
    archive_manifest_deinit(&first);
    archive_manifest_deinit(&newest);
    archive_tails_free(t);
    world_free(w);
}

void test_reader_forgets_ended_groups(void **state) {
    (void)state;
    struct world *w = world_new(6);
    struct archive_tails *t = archive_tails_new_reader(w->honest);
    bool waits;
    intake_hold_bytes(w->in[0], 1);
    for (uint64_t id = 1; id <= WORLD_GROUPS; id++) {
        OK(world_offer(w, 0, id, 1, &waits));
        OK(world_offer(w, 0, id, 1, &waits));
        OK(world_flush(w, 0));
        expect_log(w, t, id, 2);
        assert_null(archive_tails_find(t, id - 1));
        assert_true(world_maintain(w, 0));
    }
    expect_log(w, t, 1, 2);
    archive_tails_free(t);
    world_free(w);
}
