/* Fencing tokens of transactions, and the encoding of lock and outcome rows. */
#include "core/txn/txn.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static const uint8_t ours[TXN_ID_BYTES] = "our token      ",
                     other[TXN_ID_BYTES] = "another token  ";

static void a_fence_invalidates_earlier_fencing_tokens(void **state) {
    (void)state;
    struct txn_fencing p = {0};
    txn_fencing_begin_term(&p, 7, 3, 1);
    struct txn_fencing_token early = txn_fencing_issue(&p);
    assert_true(txn_fencing_is_valid(&p, &early, ours));
    txn_fencing_fence(&p, ours);
    assert_false(txn_fencing_is_valid(&p, &early, ours));
    assert_true(txn_fencing_is_valid(&p, &early, other));
    struct txn_fencing_token late = txn_fencing_issue(&p);
    assert_true(txn_fencing_is_valid(&p, &late, ours));
    txn_fencing_begin_term(&p, 7, 4, 1); /* the next leader */
    assert_false(txn_fencing_is_valid(&p, &late, other));
    txn_fencing_deinit(&p);
}

static void a_leader_tracks_the_time_without_a_fence(void **state) {
    (void)state;
    const uint64_t half_ns = TXN_FENCING_TOKEN_NS / 2;
    struct txn_fencing p = {0};
    txn_fencing_begin_term(&p, 7, 3, 10);
    assert_int_equal(txn_fencing_unfenced_ns(&p, ours, 15), 5);
    txn_fencing_fence(&p, ours);
    assert_int_equal(txn_fencing_unfenced_ns(&p, ours, 15), 0);
    assert_int_equal(txn_fencing_unfenced_ns(&p, other, 15), 5);
    txn_fencing_tick(&p, 10 + half_ns);
    txn_fencing_tick(&p, 10 + 2 * half_ns); /* the fence is old enough to be dropped */
    assert_int_equal(txn_fencing_unfenced_ns(&p, ours, 10 + 2 * half_ns), half_ns);
    for (uint32_t i = 0; i <= 1 << 16; i++) { /* exceeds the limit on fences */
        uint8_t token[TXN_ID_BYTES] = {1};
        memcpy(&token[1], &i, sizeof i);
        txn_fencing_fence(&p, token);
    }
    assert_int_equal(txn_fencing_unfenced_ns(&p, other, 11 + 2 * half_ns), 0);
    txn_fencing_tick(&p, 10 + 3 * half_ns);
    assert_int_equal(txn_fencing_unfenced_ns(&p, other, 17 + 3 * half_ns), 7);
    txn_fencing_deinit(&p);
}

static void a_fenced_token_stays_invalid_when_the_fences_overflow(void **state) {
    (void)state;
    struct txn_fencing p = {0};
    txn_fencing_begin_term(&p, 7, 3, 0);
    const struct txn_fencing_token fenced = txn_fencing_issue(&p);
    txn_fencing_fence(&p, ours);
    for (uint32_t i = 0; i <= 1 << 16; i++) {
        uint8_t token[TXN_ID_BYTES] = {1};
        memcpy(&token[1], &i, sizeof i);
        txn_fencing_fence(&p, token);
    }
    for (uint64_t tick = 0; tick < 4; tick++) {
        txn_fencing_tick(&p, tick * TXN_FENCING_TOKEN_NS / 2);
        assert_false(txn_fencing_is_valid(&p, &fenced, ours));
    }
    txn_fencing_deinit(&p);
}

static void fencing_tokens_and_fences_expire(void **state) {
    (void)state;
    struct txn_fencing p = {0};
    txn_fencing_begin_term(&p, 7, 3, 0);
    txn_fencing_fence(&p, other);
    txn_fencing_tick(&p, TXN_FENCING_TOKEN_NS / 2);
    txn_fencing_fence(&p, ours);
    struct txn_fencing_token pass = txn_fencing_issue(&p);
    txn_fencing_tick(&p, TXN_FENCING_TOKEN_NS);
    assert_true(txn_fencing_is_valid(&p, &pass,
                                     ours)); /* valid for at least half of TXN_FENCING_TOKEN_NS */
    txn_fencing_tick(&p, TXN_FENCING_TOKEN_NS * 3 / 2);
    assert_false(txn_fencing_is_valid(&p, &pass, ours));
    assert_int_equal(p.fences.count, 0);
    txn_fencing_deinit(&p);
}

static void lock_and_outcome_rows_round_trip(void **state) {
    (void)state;
    struct tc_buf b = {0};
    struct txn_lock l = {.lock = 9,
                         .home_table_id = 4,
                         .home_key = TC_SLICE_LIT("home"),
                         .writes = true,
                         .item = TC_SLICE_LIT("item")},
                    m;
    memcpy(l.txid, ours, sizeof ours);
    txn_lock_encode(&l, &b);
    assert_int_equal(txn_lock_decode(tc_buf_slice(&b), &m), TC_OK);
    assert_true(m.lock == 9 && m.writes && tc_slice_eq(m.item, l.item) &&
                tc_slice_eq(m.home_key, l.home_key));
    for (size_t len = 0; len < b.len; len++)
        assert_int_equal(txn_lock_decode(tc_slice(b.data, len), &m), TC_ECORRUPT);
    tc_buf_clear(&b);
    static struct txn_outcome o, q;
    o = (struct txn_outcome){.hlc_ns = 5,
                             .part_count = 2,
                             .parts = {{1, TC_SLICE_LIT("a"), 8}, {2, TC_SLICE_LIT("b"), 9}}};
    txn_outcome_encode(&o, &b);
    assert_int_equal(txn_outcome_decode(tc_buf_slice(&b), &q), TC_OK);
    assert_true(txn_outcome_covers_lock(&q, 2, TC_SLICE_LIT("b"), 9));
    assert_false(
        txn_outcome_covers_lock(&q, 2, TC_SLICE_LIT("b"), 8)); /* another lock of the same item */
    for (size_t len = 0; len < b.len; len++)
        assert_int_equal(txn_outcome_decode(tc_slice(b.data, len), &q), TC_ECORRUPT);
    tc_buf_deinit(&b);
}

/* In a split, lock and outcome rows go to the same half as their item. */
static void lock_and_outcome_rows_belong_to_their_item(void **state) {
    (void)state;
    struct tc_buf key = {0};
    struct tc_slice base = TC_SLICE_LIT("\x55\x55\x55\x55\x55\x55\x55\x55\x01key");
    index_lock_key(base, &key);
    assert_true(tc_slice_eq(index_key_owner(tc_buf_slice(&key)), base));
    tc_buf_clear(&key);
    index_outcome_key(ours, base, &key);
    assert_true(tc_slice_eq(index_key_owner(tc_buf_slice(&key)), base));
    tc_buf_deinit(&key);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_fence_invalidates_earlier_fencing_tokens),
        cmocka_unit_test(a_leader_tracks_the_time_without_a_fence),
        cmocka_unit_test(fencing_tokens_and_fences_expire),
        cmocka_unit_test(a_fenced_token_stays_invalid_when_the_fences_overflow),
        cmocka_unit_test(lock_and_outcome_rows_round_trip),
        cmocka_unit_test(lock_and_outcome_rows_belong_to_their_item),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
