/* An outcome is forgotten when nobody can ask for it any more: it answers repeats of its request
 * for ten minutes, and leaders of locked items until they have resolved their locks. */
#include "base/arena.h"
#include "base/mutant.h"
#include "base/reader.h"
#include "core/entry/entry.h"
#include "engine/store/group/apply.h"
#include "engine/store/replica/read.h"
#include "engine/store/request/leader_write.h"
#include "engine/store/txn/txn.h"

#include <string.h>

enum {
    MARK_MS = 60000,
    LOOK_COUNT = 1000, /* rows in one tick */
    FORGET_COUNT = 1000,
    FORGET_BYTES = 256 << 10, /* of keys: both in one entry */
    GONE_COUNT = 30,          /* a minute apart: then the table was deleted */
};

/* Return true if the row's retention has passed by this leader's clock. */
static bool is_old(const struct store_txn *t, struct tc_slice value, struct txn_outcome *ret) {
    if (txn_outcome_decode(value, ret) != TC_OK)
        return false;
    bool claim = txn_outcome_is_claim(ret) && !TC_MUTANT("claim-expires-early");
    return ret->hlc_ns <= t->marks[claim ? STORE_TXN_CLAIM_MINUTES : STORE_TXN_OUTCOME_MINUTES];
}

/* One entry for all; if it is refused, the next sweep meets the rows again. */
static void forget(struct replica *r) {
    struct store_txn *t = r->txn;
    static _Thread_local struct txn_outcome o;
    struct tc_reader from = tc_reader(tc_buf_slice(&t->confirmed));
    uint64_t index = 0;
    size_t count = 0;
    tc_arena_reset(&r->store->scratch);
    struct entry_mutation *m =
        tc_arena_calloc(&r->store->scratch, t->confirmed_count + 1, sizeof *m);
    for (size_t i = 0; i < t->confirmed_count && m != NULL; i++) {
        struct tc_slice value, key = tc_reader_bytes(&from, tc_reader_u32(&from));
        uint64_t pending = 0;
        /* The row may have been rewritten since it was confirmed, even by a pending entry. */
        if (store__newest(r, key, &value, &pending) == TC_OK && is_old(t, value, &o))
            m[count++] = (struct entry_mutation){.op = ENTRY_DELETE, .key = key};
    }
    if (count > 0)
        TC_IGNORE(
            store__leader_write(r, m, count, store__apply_hlc_ns(r), /* if_room= */ true, &index));
    tc_buf_clear(&t->confirmed);
    t->confirmed_count = 0;
}

/* The map of tables may not know one of them yet: that is believed after a while only. */
static bool is_gone(struct store_txn *t, struct tc_slice row_key) {
    uintptr_t count = (uintptr_t)tc_map_get(&t->gone, row_key) + 1;
    if (count < GONE_COUNT)
        (void)tc_map_put(&t->gone, row_key, (void *)count);
    else
        (void)tc_map_del(&t->gone, row_key);
    return count >= GONE_COUNT;
}

void store__txn_confirmed(struct replica *r, struct tc_slice row_key, bool gone) {
    struct store_txn *t = r->txn;
    bool full = t->confirmed_count >= FORGET_COUNT || t->confirmed.len >= FORGET_BYTES;
    if (full || (gone && !is_gone(t, row_key))) /* the next sweep meets it again */
        return;
    if (!gone && t->gone.count > 0)
        (void)tc_map_del(&t->gone, row_key);
    tc_buf_append_u32(&t->confirmed, (uint32_t)row_key.len);
    tc_buf_append_slice(&t->confirmed, row_key);
    t->confirmed_count++;
}

static void sweep(struct replica *r, uint64_t now_ns) {
    struct store_txn *t = r->txn;
    struct btree_cursor c;
    struct tc_buf from = {0}, to = {0};
    struct tc_slice value;
    static _Thread_local struct txn_outcome o;
    index_kind_range(INDEX_KIND_OUTCOME, &from, &to);
    btree_cursor_init(&c, r->tree);
    tc_err err = btree_cursor_seek(&c, t->swept_to.len ? BTREE_GT : BTREE_GE,
                                   tc_buf_slice(t->swept_to.len ? &t->swept_to : &from));
    size_t looked = 0;
    for (; err == TC_OK && looked < LOOK_COUNT &&
           tc_slice_cmp(tc_buf_slice(&c.key), tc_buf_slice(&to)) < 0;
         looked++) {
        tc_buf_clear(&t->swept_to);
        tc_buf_append_slice(&t->swept_to, tc_buf_slice(&c.key));
        if (btree_cursor_value(&c, &value) == TC_OK && is_old(t, value, &o)) {
            if (o.part_count > 0 && !TC_MUTANT("outcome-forgotten-early"))
                store__txn_ask_parts(r, tc_buf_slice(&t->swept_to), &o);
            else
                store__txn_confirmed(r, tc_buf_slice(&t->swept_to), /* gone= */ false);
        }
        err = btree_cursor_next(&c);
    }
    if (looked < LOOK_COUNT) {
        tc_buf_clear(&t->swept_to); /* through: from the beginning in a minute */
        t->swept_ns = now_ns + (uint64_t)MARK_MS * STORE_MS_NS;
    }
    btree_cursor_deinit(&c);
    tc_buf_deinit(&from);
    tc_buf_deinit(&to);
}

void store__txn_sweep(struct replica *r, uint64_t now_ns) {
    struct store_txn *t = r->txn;
    if (now_ns >= t->mark_ns) {
        t->mark_ns = now_ns + (uint64_t)MARK_MS * STORE_MS_NS;
        memmove(&t->marks[1], &t->marks[0], (STORE_TXN_MARKS - 1) * sizeof t->marks[0]);
        t->marks[0] = r->applied_hlc_ns;
    }
    if (t->marks[STORE_TXN_OUTCOME_MINUTES] > 0 && now_ns >= t->swept_ns)
        sweep(r, now_ns);
    if (t->confirmed_count > 0)
        forget(r);
}
