/* Compares a group whose reference is in a scratch file, for much longer than one hold lasts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "env/sim/sim.h"
#include "proto/arena.h"
#include "replicator/global/service.h"
#include "scrub/regions/compare.h"

#include <stdio.h>

enum {
    ITEMS = 200000,
    KEY_BYTES = 9,
    REQUEST_KEYS = 100,
    ROUND_TRIP_MS = 500,
};

/* A region with the same items. Each item equals its key. */
struct peer {
    uint64_t now_ms;
    uint64_t held_until_ms;
    uint32_t next; /* the first item that has not been summed */
};

static struct tc_slice key_of(uint32_t number) {
    static char text[16];
    snprintf(text, sizeof text, "%08u", number); /* the terminator is part of the key */
    return tc_slice(text, KEY_BYTES);
}

static Tercet__Pb__GroupReply *sum_until(struct peer *p, struct tc_slice end,
                                         struct tc_arena *arena) {
    Tercet__Pb__GroupReply *reply = proto_arena_new(arena, &tercet__pb__group_reply__descriptor);
    struct global_sum sum = {0};
    struct tc_buf encoded = {0};
    for (; p->next < ITEMS && !tc_slice_eq(key_of(p->next), end); p->next++, reply->summed++) {
        const struct tc_slice key = key_of(p->next);
        const struct btree_item_hash hash = btree_item_hash(key, key);
        global_sum_add(&sum, (struct global_sum){hash.lo, hash.hi});
    }
    assert_in_range(reply->summed, 1, REQUEST_KEYS);
    global_sum_encode(sum, &encoded);
    reply->sum = proto_bytes(tc_arena_dup(arena, tc_buf_slice(&encoded)));
    tc_buf_deinit(&encoded);
    return reply;
}

static tc_err call(void *user, const Tercet__Pb__RegionRequest *request, struct tc_arena *arena,
                   Tercet__Pb__RegionReply **ret_reply) {
    struct peer *p = user;
    Tercet__Pb__RegionReply *reply = proto_arena_new(arena, &tercet__pb__region_reply__descriptor);
    p->now_ms += ROUND_TRIP_MS;
    if (request->hold) {
        reply->held = proto_arena_new(arena, &tercet__pb__global_progress__descriptor);
        reply->held->epoch = 1;
        if (request->region[0])
            p->held_until_ms = p->now_ms + GLOBAL_HOLD_MS;
    } else {
        assert_true(p->now_ms < p->held_until_ms);
        reply->group = sum_until(p, proto_slice(request->group->end), arena);
    }
    *ret_reply = reply;
    return TC_OK;
}

static bool pause_ms(void *user, uint32_t ms) {
    ((struct peer *)user)->now_ms += ms;
    return true;
}

static uint64_t mono_ms(void *user) {
    return ((struct peer *)user)->now_ms;
}

static struct reference *build_reference(struct tc_fs *fs) {
    struct reference *r = NULL;
    struct tc_buf row = {0};
    assert_int_equal(
        reference_new(fs, "reference", &(struct reference_opts){.buffer_bytes = 1 << 16}, &r),
        TC_OK);
    global_group_encode(&(struct global_group){.phase = GLOBAL_SERVING, .epoch = 1}, &row);
    assert_int_equal(reference_snapshot_item(r, global_group_key(), tc_buf_slice(&row)), TC_OK);
    for (uint32_t i = 0; i < ITEMS; i++) {
        const struct tc_slice key = key_of(i);
        assert_int_equal(reference_snapshot_item(r, key, key), TC_OK);
    }
    tc_buf_deinit(&row);
    return r;
}

static void a_large_group_is_read_a_few_times_under_a_renewed_hold(void **state) {
    struct sim_fs *fs = sim_fs_new(1);
    struct peer peer = {0};
    char here[] = "a", there[] = "b";
    struct regions_session s = {.env = {call, pause_ms, mono_ms, &peer},
                                .members = {{.region = here}, {.region = there}},
                                .member_count = 2};
    (void)state;
    assert_true(regions_hold(&s, 0));
    const struct regions_comparison c = {.session = &s,
                                         .reference = build_reference(sim_fs_fs(fs)),
                                         .reference_rows = ITEMS,
                                         .request_keys = REQUEST_KEYS};
    assert_int_equal(regions_compare(&c), 0);
    assert_int_equal(s.members[1].compared, ITEMS);
    assert_true(peer.now_ms > 5 * GLOBAL_HOLD_MS);
    assert_in_range(sim_fs_counters(fs)->read_bytes, 1, 4 * sim_fs_counters(fs)->written_bytes);
    reference_free(c.reference);
    sim_fs_free(fs);
}

int large_group_tests(void);
int large_group_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_large_group_is_read_a_few_times_under_a_renewed_hold),
    };
    return cmocka_run_group_tests_name("large group", tests, NULL, NULL);
}
