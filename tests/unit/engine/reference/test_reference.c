/* Tests that a reference matches a replica that applied the same log, and that it rejects every
 * kind of damage to that log. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/crc32c.h"
#include "base/prng.h"
#include "core/entry/entry.h"
#include "core/index/index_aux.h"
#include "engine/reference/reference.h"
#include "env/sim/sim.h"

enum {
    GID = 9,
    ENTRIES = 300,
};

struct log {
    struct paxos_entry entries[ENTRIES + 1]; /* [1 ..] */
    struct tc_buf bodies[ENTRIES + 1];
};

struct world {
    struct sim_fs *fs;
    struct btree *replica;
    struct log log;
};

static void make_body(struct tc_prng *rng, struct tc_buf *body) {
    uint32_t keys[2] = {(uint32_t)tc_prng_below(rng, 90), 100 + (uint32_t)tc_prng_below(rng, 90)};
    uint8_t item[200] = {(uint8_t)tc_prng_u64(rng)};
    struct entry_write w = {.hlc_ns = 5};
    struct entry_mutation m[2];
    for (int k = 0; k < 2; k++) {
        bool put = tc_prng_chance(rng, 2, 3);
        m[k] = (struct entry_mutation){.op = put ? ENTRY_PUT : ENTRY_DELETE,
                                       .key = tc_slice(&keys[k], 4),
                                       .item = put ? tc_slice(item, 1 + tc_prng_below(rng, 199))
                                                   : TC_SLICE_EMPTY};
    }
    entry_write_encode(&w, m, 2, body);
}

static void finish_entry(struct log *l, uint64_t index, uint16_t type) {
    struct paxos_entry *e = &l->entries[index];
    struct tc_slice body = tc_buf_slice(&l->bodies[index]);
    *e = (struct paxos_entry){.index = index,
                              .ballot = paxos_ballot(1, 1),
                              .type = type,
                              .body_len = (uint32_t)body.len,
                              .body_crc = tc_crc32c(0, body.data, body.len)};
    e->chain = paxos_chain(GID, l->entries[index - 1].chain, e);
}

/* Apply an entry as a replica would, independently of the reference's code. */
static void replica_apply(struct btree *t, const struct paxos_entry *e, struct tc_slice body) {
    struct entry_write w;
    struct entry_mutation m;
    if (e->type != PAXOS_WRITE)
        return;
    assert_int_equal(entry_write_decode(body, &w), TC_OK);
    for (struct entry_iter it = entry_iter(&w); entry_next(&it, &m);) {
        tc_err err = m.op == ENTRY_PUT ? btree_put(t, m.key, m.item) : btree_delete(t, m.key);
        assert_true(err == TC_OK || (m.op == ENTRY_DELETE && err == TC_ENOTFOUND));
    }
}

static int setup(void **state) {
    struct world *w = calloc(1, sizeof *w);
    struct tc_prng rng = tc_prng(3);
    w->fs = sim_fs_new(1);
    assert_int_equal(tc_fs_mkdir(sim_fs_fs(w->fs), "d"), TC_OK);
    struct btree_opts o = {.group_id = GID, .create = true};
    assert_int_equal(btree_open(sim_fs_fs(w->fs), "d/replica", &o, &w->replica), TC_OK);
    for (uint64_t i = 1; i <= ENTRIES; i++) {
        uint16_t type = i == 1 ? PAXOS_LEAD : i % 50 == 0 ? PAXOS_ARCHIVED : PAXOS_WRITE;
        if (type == PAXOS_WRITE)
            make_body(&rng, &w->log.bodies[i]);
        finish_entry(&w->log, i, type);
        replica_apply(w->replica, &w->log.entries[i], tc_buf_slice(&w->log.bodies[i]));
    }
    *state = w;
    return 0;
}

static int teardown(void **state) {
    struct world *w = *state;
    for (uint64_t i = 1; i <= ENTRIES; i++)
        tc_buf_deinit(&w->log.bodies[i]);
    btree_close(w->replica);
    sim_fs_free(w->fs);
    free(w);
    return 0;
}

static struct reference *new_reference(struct world *w) {
    struct reference *r = NULL;
    struct reference_opts o = {.group_id = GID, .buffer_bytes = 2000};
    assert_int_equal(reference_new(sim_fs_fs(w->fs), "d/reference", &o, &r), TC_OK);
    return r;
}

static tc_err apply_entries(struct reference *r, const struct world *w, uint64_t from,
                            uint64_t to) {
    for (uint64_t i = from; i <= to; i++)
        TC_TRY(reference_apply(r, &w->log.entries[i], tc_buf_slice(&w->log.bodies[i])));
    return TC_OK;
}

static struct reference_totals totals_of(struct reference *r) {
    struct reference_totals totals;
    assert_int_equal(reference_totals(r, &totals), TC_OK);
    return totals;
}

static void assert_same(struct reference *r, struct btree *t) {
    const struct reference_totals totals = totals_of(r);
    struct btree_sums sums;
    btree_sums(t, &sums);
    assert_memory_equal(&totals.sums, &sums, sizeof sums);
    assert_int_equal(totals.item_count, btree_stats(t).item_count);
}

static void full_log_matches_replica(void **state) {
    struct world *w = *state;
    struct reference *r = new_reference(w);
    assert_int_equal(apply_entries(r, w, 1, ENTRIES), TC_OK);
    assert_int_equal(reference_mark(r).index, ENTRIES);
    assert_int_equal(reference_mark(r).chain, w->log.entries[ENTRIES].chain);
    assert_same(r, w->replica);
    reference_free(r);
    struct tc_file *f = NULL;
    assert_int_equal(tc_fs_open(sim_fs_fs(w->fs), "d/reference", 0, &f), TC_ENOTFOUND);
}

/* A snapshot of the first half, then the second half of the log. */
static void snapshot_and_tail_match_replica(void **state) {
    struct world *w = *state;
    struct reference *half = new_reference(w);
    struct btree_opts o = {.group_id = GID, .create = true};
    struct btree *t = NULL;
    assert_int_equal(btree_open(sim_fs_fs(w->fs), "d/half", &o, &t), TC_OK);
    for (uint64_t i = 1; i <= ENTRIES / 2; i++)
        replica_apply(t, &w->log.entries[i], tc_buf_slice(&w->log.bodies[i]));
    struct btree_cursor c;
    btree_cursor_init(&c, t);
    struct tc_slice value;
    for (tc_err err = btree_cursor_seek(&c, BTREE_GE, TC_SLICE_EMPTY); err == TC_OK;
         err = btree_cursor_next(&c)) {
        assert_int_equal(btree_cursor_value(&c, &value), TC_OK);
        assert_int_equal(reference_snapshot_item(half, tc_buf_slice(&c.key), value), TC_OK);
    }
    btree_cursor_deinit(&c);
    struct btree_sums sums;
    btree_sums(t, &sums);
    const struct paxos_entry *e = &w->log.entries[ENTRIES / 2];
    struct paxos_mark at = {e->index, e->ballot, e->chain};
    sums.sum[0]++;
    assert_int_equal(reference_snapshot_end(half, &at, &sums), TC_ECORRUPT);
    sums.sum[0]--;
    assert_int_equal(reference_snapshot_end(half, &at, &sums), TC_OK);
    assert_int_equal(apply_entries(half, w, ENTRIES / 2 + 1, ENTRIES), TC_OK);
    assert_same(half, w->replica);
    reference_free(half);
    btree_close(t);
}

static void unsorted_snapshot_is_rejected(void **state) {
    struct world *w = *state;
    struct reference *r = new_reference(w);
    assert_int_equal(reference_snapshot_item(r, TC_SLICE_LIT("b"), TC_SLICE_EMPTY), TC_OK);
    assert_int_equal(reference_snapshot_item(r, TC_SLICE_LIT("a"), TC_SLICE_EMPTY), TC_ECORRUPT);
    reference_free(r);
}

/* A corrupted, missing or duplicated entry is rejected, and the log position does not advance. */
static void damage_stops_at_the_entry(void **state) {
    struct world *w = *state;
    struct reference *r = new_reference(w);
    assert_int_equal(apply_entries(r, w, 1, 99), TC_OK);
    struct paxos_entry good = w->log.entries[101], e = good;
    struct tc_slice body = tc_buf_slice(&w->log.bodies[101]);
    assert_int_equal(reference_apply(r, &e, body), TC_ECORRUPT); /* a gap */
    assert_int_equal(apply_entries(r, w, 99, 99), TC_ECORRUPT);  /* a duplicate */
    assert_int_equal(apply_entries(r, w, 100, 100), TC_OK);
    for (size_t bit = 0; bit < 8 * body.len; bit += 5) {
        w->log.bodies[101].data[bit / 8] ^= (uint8_t)(1u << bit % 8);
        assert_int_equal(reference_apply(r, &e, body), TC_ECORRUPT);
        w->log.bodies[101].data[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
    e.ballot ^= 1;
    assert_int_equal(reference_apply(r, &e, body), TC_ECORRUPT);
    e = good;
    e.type = PAXOS_SCRUB;
    assert_int_equal(reference_apply(r, &e, body), TC_ECORRUPT);
    e = good;
    e.chain ^= 1ull << 40;
    assert_int_equal(reference_apply(r, &e, body), TC_ECORRUPT);
    assert_string_equal(reference_problem(r), "entry 101: chain hash mismatch");
    assert_int_equal(reference_mark(r).index, 100);
    assert_int_equal(apply_entries(r, w, 101, ENTRIES), TC_OK);
    assert_same(r, w->replica);
    reference_free(r);
}

static void unknown_entry_types_are_rejected(void **state) {
    struct world *w = *state;
    struct reference *r = new_reference(w);
    struct paxos_entry e = {.index = 1, .type = PAXOS_TXN_PREPARE};
    e.chain = paxos_chain(GID, 0, &e);
    assert_int_equal(reference_apply(r, &e, TC_SLICE_EMPTY), TC_EUNSUPPORTED);
    e.type = PAXOS_WRITE;
    e.chain = paxos_chain(GID, 0, &e);
    assert_int_equal(reference_apply(r, &e, TC_SLICE_EMPTY), TC_ECORRUPT);
    assert_string_equal(reference_problem(r), "entry 1: malformed WRITE entry");
    reference_free(r);
}

struct sum {
    uint64_t lo, hi;
};

static void add_item_hash(void *user, struct tc_slice key, const struct btree_item_hash *hash) {
    struct sum *s = user;
    assert_int_equal(key.len, 4);
    s->lo += hash->lo;
    s->hi += hash->hi;
}

static void buckets_narrow_to_keys(void **state) {
    struct world *w = *state;
    struct reference *r = new_reference(w);
    reference_keep_hashes(r, true);
    assert_int_equal(apply_entries(r, w, 1, ENTRIES / 2), TC_OK);
    reference_keep_hashes(r, false);
    assert_int_equal(apply_entries(r, w, ENTRIES / 2 + 1, ENTRIES), TC_OK);
    assert_same(r, w->replica);
    const struct btree_sums sums = totals_of(r).sums;
    for (uint32_t b = 0; b < BTREE_BUCKET_COUNT; b++) {
        struct sum s = {0};
        assert_int_equal(reference_bucket(r, b, add_item_hash, &s), TC_OK);
        assert_true(s.lo == sums.sum[2 * b] && s.hi == sums.sum[2 * b + 1]);
    }
    reference_free(r);
}

/* Build and apply the next entry of group_id. */
static tc_err apply_next(struct reference *r, uint64_t group_id, uint16_t type,
                         struct tc_slice body) {
    struct paxos_mark at = reference_mark(r);
    struct paxos_entry e = {.index = at.index + 1,
                            .ballot = paxos_ballot(1, 1),
                            .type = type,
                            .body_len = (uint32_t)body.len,
                            .body_crc = tc_crc32c(0, body.data, body.len)};
    e.chain = paxos_chain(group_id, at.chain, &e);
    return reference_apply(r, &e, body);
}

static void apply_leads(struct reference *r, uint64_t group_id, int count) {
    for (int i = 0; i < count; i++)
        assert_int_equal(apply_next(r, group_id, PAXOS_LEAD, TC_SLICE_EMPTY), TC_OK);
}

static void apply_seal(struct reference *r, uint64_t group_id, uint64_t merged_group_id) {
    struct tc_buf body = {0};
    struct entry_seal s = {.hlc_ns = 6, .left_group_id = 20, .merged_group_id = merged_group_id};
    entry_seal_encode(&s, &body);
    assert_int_equal(apply_next(r, group_id, PAXOS_SEAL, tc_buf_slice(&body)), TC_OK);
    tc_buf_deinit(&body);
}

static void apply_merge(struct reference *r, uint64_t group_id, uint64_t merged_group_id,
                        const struct paxos_mark *right) {
    struct tc_buf body = {0};
    struct entry_merge m = {.hlc_ns = 7,
                            .merged_group_id = merged_group_id,
                            .epoch = 3,
                            .right_group_id = 21,
                            .right_index = right->index,
                            .right_chain = right->chain};
    entry_merge_encode(&m, &body);
    assert_int_equal(apply_next(r, group_id, PAXOS_MERGE, tc_buf_slice(&body)), TC_OK);
    tc_buf_deinit(&body);
}

static void apply_split(struct reference *r) {
    struct tc_buf body = {0};
    struct entry_split s = {.hlc_ns = 5, .group_ids = {20, 21}, .key = tc_slice("d", 1)};
    entry_split_encode(&s, &body);
    assert_int_equal(apply_next(r, GID, PAXOS_SPLIT, tc_buf_slice(&body)), TC_OK);
    tc_buf_deinit(&body);
}

/* A split followed by a merge restores the original items. The merged log continues after the
 * longer of the two logs. */
static void split_then_merge_restores_items(void **state) {
    struct world *w = *state;
    struct reference *left = new_reference(w), *right = NULL;
    assert_int_equal(apply_entries(left, w, 1, ENTRIES), TC_OK);
    apply_split(left);
    assert_int_equal(reference_copy(left, "d/right", &right), TC_OK);
    assert_int_equal(reference_child(left, 20), TC_OK);
    assert_int_equal(reference_child(right, 21), TC_OK);
    uint64_t items = btree_stats(w->replica).item_count;
    assert_true(totals_of(left).item_count > 0 && totals_of(left).item_count < items);
    assert_int_equal(totals_of(left).item_count + totals_of(right).item_count, items);
    apply_leads(left, 20, 1);
    apply_leads(right, 21, 5);
    apply_seal(right, 21, 22);
    struct paxos_mark sealed = reference_mark(right);
    apply_merge(left, 20, 22, &sealed);
    assert_int_equal(reference_merge(left, right, 23), TC_EINVAL);
    assert_int_equal(reference_merge(right, left, 22), TC_EINVAL);
    struct paxos_mark merged = reference_mark(left);
    assert_int_equal(reference_merge(left, right, 22), TC_OK);
    reference_free(right);
    assert_same(left, w->replica);
    assert_int_equal(reference_mark(left).index, sealed.index);
    assert_int_equal(reference_mark(left).chain, paxos_merged_base(&merged, &sealed, 22).chain);
    apply_leads(left, 22, 1);
    reference_free(left);
}

static void apply_mutation(struct reference *r, uint64_t group_id, struct tc_slice key,
                           struct tc_slice item) {
    struct tc_buf body = {0};
    const struct entry_mutation m = {item.len > 0 ? ENTRY_PUT : ENTRY_DELETE, key, item};
    entry_write_encode(&(struct entry_write){.hlc_ns = 5}, &m, 1, &body);
    assert_int_equal(apply_next(r, group_id, PAXOS_WRITE, tc_buf_slice(&body)), TC_OK);
    tc_buf_deinit(&body);
}

static void put_backfill(struct reference *r, uint64_t group_id, uint8_t id, uint64_t items) {
    struct tc_buf key = {0}, value = {0};
    index_backfill_key(id, &key);
    index_backfill_encode(&(struct index_backfill){.done = true, .tag = 3, .items = items}, &value);
    apply_mutation(r, group_id, tc_buf_slice(&key), tc_buf_slice(&value));
    tc_buf_deinit(&key);
    tc_buf_deinit(&value);
}

/* Deleting a key of the other parent has no effect. Only the left parent's backfills continue. */
static void merge_combines_only_what_each_parent_holds(void **state) {
    struct world *w = *state;
    struct reference *left = new_reference(w), *right = NULL;
    struct tc_buf key = {0};
    struct tc_slice value;
    struct index_backfill progress;
    apply_mutation(left, GID, TC_SLICE_LIT("a"), TC_SLICE_LIT("left"));
    apply_mutation(left, GID, TC_SLICE_LIT("e"), TC_SLICE_LIT("right"));
    put_backfill(left, GID, /* id= */ 1, /* items= */ 10);
    apply_split(left);
    assert_int_equal(reference_copy(left, "d/right", &right), TC_OK);
    assert_int_equal(reference_child(left, 20), TC_OK);
    assert_int_equal(reference_child(right, 21), TC_OK);
    apply_mutation(left, 20, TC_SLICE_LIT("e"), TC_SLICE_EMPTY);
    apply_mutation(right, 21, TC_SLICE_LIT("a"), TC_SLICE_EMPTY);
    put_backfill(right, 21, /* id= */ 2, /* items= */ 5);
    apply_seal(right, 21, 22);
    const struct paxos_mark sealed = reference_mark(right);
    apply_merge(left, 20, 22, &sealed);
    assert_int_equal(reference_merge(left, right, 22), TC_OK);
    assert_int_equal(totals_of(left).item_count, 3);
    assert_int_equal(reference_get(left, TC_SLICE_LIT("a"), &value), TC_OK);
    assert_int_equal(reference_get(left, TC_SLICE_LIT("e"), &value), TC_OK);
    index_backfill_key(1, &key);
    assert_int_equal(reference_get(left, tc_buf_slice(&key), &value), TC_OK);
    assert_int_equal(index_backfill_decode(value, &progress), TC_OK);
    assert_true(progress.done);
    tc_buf_deinit(&key);
    reference_free(right);
    reference_free(left);
}

/* A reference that is limited to a child's range yields the same child, and writes less. */
static void rows_outside_the_range_are_not_stored(void **state) {
    struct world *w = *state;
    struct reference_totals totals[2];
    uint64_t written[2];
    for (int limited = 0; limited < 2; limited++) {
        struct reference *r = NULL;
        const struct reference_opts o = {
            .group_id = GID, .end = tc_slice("d", (size_t)limited), .buffer_bytes = 2000};
        uint64_t before = sim_fs_counters(w->fs)->written_bytes;
        assert_int_equal(reference_new(sim_fs_fs(w->fs), "d/reference", &o, &r), TC_OK);
        assert_int_equal(apply_entries(r, w, 1, ENTRIES), TC_OK);
        apply_split(r);
        assert_int_equal(reference_child(r, 20), TC_OK);
        totals[limited] = totals_of(r);
        written[limited] = sim_fs_counters(w->fs)->written_bytes - before;
        reference_free(r);
    }
    assert_memory_equal(&totals[0], &totals[1], sizeof totals[0]);
    assert_true(totals[1].item_count > 0 && written[1] < written[0] * 2 / 3);
}

/* The merge is rejected if the right group's SEAL is not the one that the MERGE entry refers to. */
static void merge_rejects_mismatched_seal(void **state) {
    struct world *w = *state;
    struct reference *left = new_reference(w), *right = NULL;
    apply_split(left);
    assert_int_equal(reference_copy(left, "d/right", &right), TC_OK);
    assert_int_equal(reference_child(left, 20), TC_OK);
    assert_int_equal(reference_child(right, 21), TC_OK);
    apply_seal(right, 21, 22);
    struct paxos_mark sealed = reference_mark(right);
    sealed.chain++;
    apply_merge(left, 20, 22, &sealed);
    assert_int_equal(reference_merge(left, right, 22), TC_EINVAL);
    struct tc_slice none = TC_SLICE_EMPTY;
    assert_int_equal(apply_next(right, 21, PAXOS_ARCHIVED, none), TC_ECORRUPT);
    reference_free(right);
    reference_free(left);
}

/* Two partitions of a table with an added index are read into one tree. */
static void snapshots_may_share_a_backfill_key(void **state) {
    struct world *w = *state;
    struct reference *left = new_reference(w);
    const struct paxos_mark at = {.index = 1};
    struct tc_buf key = {0};
    index_backfill_key(1, &key);
    assert_int_equal(reference_snapshot_item(left, tc_buf_slice(&key), TC_SLICE_LIT("x")), TC_OK);
    const struct btree_sums sums = totals_of(left).sums;
    assert_int_equal(reference_snapshot_end(left, &at, &sums), TC_OK);
    struct reference *right = reference_new_shared(left, 21);
    assert_int_equal(reference_snapshot_item(right, tc_buf_slice(&key), TC_SLICE_LIT("x")), TC_OK);
    assert_int_equal(reference_snapshot_end(right, &at, &sums), TC_OK);
    struct reference *other = reference_new_shared(left, 22);
    assert_int_equal(reference_snapshot_item(other, tc_buf_slice(&key), TC_SLICE_LIT("y")), TC_OK);
    assert_int_equal(reference_snapshot_end(other, &at, &sums), TC_ECORRUPT);
    reference_free(other);
    reference_free(right);
    reference_free(left);
    tc_buf_deinit(&key);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(full_log_matches_replica),
        cmocka_unit_test(snapshot_and_tail_match_replica),
        cmocka_unit_test(unsorted_snapshot_is_rejected),
        cmocka_unit_test(damage_stops_at_the_entry),
        cmocka_unit_test(unknown_entry_types_are_rejected),
        cmocka_unit_test(buckets_narrow_to_keys),
        cmocka_unit_test(split_then_merge_restores_items),
        cmocka_unit_test(merge_combines_only_what_each_parent_holds),
        cmocka_unit_test(rows_outside_the_range_are_not_stored),
        cmocka_unit_test(merge_rejects_mismatched_seal),
        cmocka_unit_test(snapshots_may_share_a_backfill_key),
    };
    return cmocka_run_group_tests_name("reference", tests, setup, teardown);
}
