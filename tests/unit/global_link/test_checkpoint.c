#include "fixture.h"

#include "base/minmax.h"
#include "base/prng.h"
#include "core/key/key.h"
#include "replicator/global/link/progress.h"

static struct tc_slice key(uint64_t hash) {
    return proto_slice(hash_key(hash));
}

static Tercet__Pb__LinkCheckpoint *one_range(uint64_t epoch, uint64_t start, uint64_t end,
                                             struct link_level level) {
    struct link_progress p;
    link_progress_init(&p);
    link_progress_raise(&p, key(start), key(end), level);
    Tercet__Pb__LinkCheckpoint *c = link_progress_save(&p, epoch, &fx.arena);
    link_progress_deinit(&p);
    return c;
}

static void a_merge_keeps_the_best_progress_of_each_key(void **state) {
    (void)state;
    enum {
        KEYS = 12
    };
    struct tc_prng prng = tc_prng(1);
    uint64_t expected[KEYS] = {0};
    Tercet__Pb__LinkCheckpoint *c = NULL;
    for (uint64_t step = 0; step < 2000; step++) {
        const uint64_t start = tc_prng_below(&prng, KEYS);
        const uint64_t end = tc_prng_between(&prng, start + 1, KEYS);
        const struct link_level level = {.time_ns = step / 4 + tc_prng_below(&prng, 4)};
        c = global_checkpoint_merge(c, one_range(EPOCH, start, end % KEYS, level), &fx.arena);
        size_t ranges = 0;
        for (uint64_t k = 0; k < KEYS; k++) {
            expected[k] = max_u64(expected[k], k >= start && k < end ? level.time_ns : 0);
            if (k > 0 && expected[k] == expected[k - 1])
                continue;
            assert_true(tc_slice_eq(proto_slice(c->ranges[ranges]->start), key(k)));
            assert_int_equal(c->ranges[ranges++]->time_ns, expected[k]);
        }
        assert_int_equal(c->n_ranges, ranges);
    }
}

static void old_and_invalid_checkpoints_have_no_progress(void **state) {
    (void)state;
    Tercet__Pb__LinkCheckpoint *old = one_range(EPOCH - 1, 0, 0, (struct link_level){9, true});
    Tercet__Pb__LinkCheckpoint *c = one_range(EPOCH, 0, 0, (struct link_level){3, false});
    c = global_checkpoint_merge(old, c, &fx.arena);
    assert_int_equal(global_checkpoint_watermark_ns(c, EPOCH), 3);
    assert_int_equal(global_checkpoint_watermark_ns(old, EPOCH), 0);
    assert_false(global_checkpoint_is_filled(c, EPOCH));
    c->ranges[0]->start = hash_key(1);
    assert_int_equal(global_checkpoint_watermark_ns(c, EPOCH), 0);
}

static struct tc_slice longest_key(uint64_t hash) {
    if (hash % 100 == 0) /* the bound of a replicator's share */
        return key(hash);
    uint8_t *bytes = tc_arena_calloc(&fx.arena, KEY_BYTES_MAX, 1);
    memcpy(bytes, key(hash).data, sizeof hash);
    return tc_slice(bytes, KEY_BYTES_MAX);
}

/* Each of two replicators has `half` groups. */
static void advance_in_turns(uint64_t turns, uint64_t half,
                             struct tc_slice (*boundary)(uint64_t hash)) {
    enum {
        SPREAD_NS = 1000000000
    };
    struct tc_prng prng = tc_prng(1);
    Tercet__Pb__LinkCheckpoint *c = NULL;
    for (uint64_t turn = 0; turn < turns; turn++) {
        struct link_progress p;
        link_progress_init(&p);
        for (uint64_t k = turn % 2 * half, end = k + half; k < end; k++) {
            const uint64_t time_ns = (turn + 1) * SPREAD_NS + tc_prng_below(&prng, SPREAD_NS);
            link_progress_raise(&p, boundary(k), boundary((k + 1) % (half + half)),
                                (struct link_level){.time_ns = time_ns});
        }
        c = global_checkpoint_merge(c, link_progress_save(&p, EPOCH, &fx.arena), &fx.arena);
        link_progress_deinit(&p);
        assert_in_range(protobuf_c_message_get_packed_size(&c->base), 1, 65536);
        assert_in_range(global_checkpoint_watermark_ns(c, EPOCH) / SPREAD_NS + 1, turn, turn + 1);
    }
}

static void two_replicators_advance_a_checkpoint_that_is_too_large(void **state) {
    (void)state;
    advance_in_turns(6, 5001, key);
    advance_in_turns(20, 100, longest_key);
}

int run_checkpoint_tests(void) {
    const struct CMUnitTest tests[] = {
        FIXTURE_TEST(a_merge_keeps_the_best_progress_of_each_key),
        FIXTURE_TEST(old_and_invalid_checkpoints_have_no_progress),
        FIXTURE_TEST(two_replicators_advance_a_checkpoint_that_is_too_large),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
