/* Random transactions run while each table loses a different part of its log. The test knows which
 * writes survive, and compares that with what the logs alone reveal. */
#include "base/prng.h"
#include "core/index/index.h"
#include "core/key/key.h"
#include "restore/torn/torn.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define STEP_NS UINT64_C(1000000000)

enum {
    TABLES = 3,
    ITEMS = 24, /* item i is in table i % TABLES */
    TRANSACTIONS = 60,
    PARTS = 3,
    ENTRIES_MAX = 2000,
};

struct world {
    struct tc_prng prng;
    uint64_t now_ns;
    uint64_t begins_ns[TABLES];    /* earlier entries are trimmed */
    uint64_t lost_from_ns[TABLES]; /* UINT64_MAX: the log is complete */
    struct tc_buf keys[ITEMS];
    struct {
        uint32_t table;
        struct tc_buf body;
    } log[ENTRIES_MAX];
    size_t entry_count;
    uint32_t items[TRANSACTIONS][PARTS];
    uint64_t applied_ns[TRANSACTIONS][PARTS]; /* 0: not applied */
    bool is_locked[TRANSACTIONS][PARTS];
    bool is_check[TRANSACTIONS][PARTS];
};

static void world_init(struct world *w, uint64_t seed) {
    *w = (struct world){.prng = tc_prng(seed), .now_ns = STEP_NS};
    memset(w->lost_from_ns, 0xff, sizeof w->lost_from_ns);
    for (uint8_t i = 0; i < (uint8_t)ITEMS; i++)
        key_append_hash(&w->keys[i], (struct item_value){.type = ITEM_B, .body = tc_slice(&i, 1)});
}

static void world_deinit(struct world *w) {
    for (size_t i = 0; i < w->entry_count; i++)
        tc_buf_deinit(&w->log[i].body);
    for (size_t i = 0; i < ITEMS; i++)
        tc_buf_deinit(&w->keys[i]);
}

/* Return the entry's time, or 0 if it is lost. */
static uint64_t log_entry(struct world *w, uint32_t item, struct entry_write write,
                          const struct entry_mutation *m, size_t count) {
    write.hlc_ns = w->now_ns += STEP_NS;
    if (w->now_ns >= w->lost_from_ns[item % TABLES])
        return 0;
    w->log[w->entry_count].table = item % TABLES;
    entry_write_encode(&write, m, count, &w->log[w->entry_count++].body);
    return w->now_ns;
}

/* Log the write of a row, after the item's if with_item is set. Consumes the row. */
static uint64_t log_row(struct world *w, uint32_t item, bool with_item, struct tc_buf row[2]) {
    const struct entry_mutation m[] = {
        {ENTRY_PUT, tc_buf_slice(&w->keys[item]), TC_SLICE_LIT("item")},
        {row[1].len ? ENTRY_PUT : ENTRY_DELETE, tc_buf_slice(&row[0]), tc_buf_slice(&row[1])}};
    const uint64_t ns =
        log_entry(w, item, (struct entry_write){0}, &m[!with_item], with_item ? 2 : 1);
    tc_buf_deinit(&row[0]);
    tc_buf_deinit(&row[1]);
    return ns;
}

static struct txn_part prepare(struct world *w, uint32_t x, uint32_t part) {
    const uint32_t item = w->items[x][part], first = w->items[x][0];
    const struct txn_lock lock = {.txid = {1, (uint8_t)x},
                                  .lock = w->now_ns,
                                  .writes = !w->is_check[x][part],
                                  .home_table_id = 1 + first % TABLES,
                                  .home_key = tc_buf_slice(&w->keys[first])};
    struct tc_buf row[2] = {0};
    index_lock_key(tc_buf_slice(&w->keys[item]), &row[0]);
    txn_lock_encode(&lock, &row[1]);
    w->is_locked[x][part] = log_row(w, item, /* with_item= */ false, row) != 0;
    return (struct txn_part){1 + item % TABLES, tc_buf_slice(&w->keys[item]), lock.lock};
}

static void finish(struct world *w, uint32_t x, uint32_t part, bool commits) {
    struct tc_buf row[2] = {0};
    index_lock_key(tc_buf_slice(&w->keys[w->items[x][part]]), &row[0]);
    const uint64_t ns = log_row(w, w->items[x][part], commits && !w->is_check[x][part], row);
    w->is_locked[x][part] &= ns == 0;
    w->applied_ns[x][part] = commits ? ns : 0;
}

static void transact(struct world *w, uint32_t x) {
    struct txn_outcome outcome = {.txid = {1, (uint8_t)x}, .part_count = PARTS - 1};
    const bool commits = tc_prng_below(&w->prng, 8) != 0;
    struct tc_buf row[2] = {0};
    w->items[x][0] = (uint32_t)tc_prng_below(&w->prng, ITEMS);
    for (uint32_t part = 1; part < PARTS; part++) {
        w->items[x][part] =
            (w->items[x][part - 1] + 1 + (uint32_t)tc_prng_below(&w->prng, 6)) % ITEMS;
        /* A lost check is indistinguishable from a lost write. */
        const bool is_safe = w->lost_from_ns[w->items[x][part] % TABLES] == UINT64_MAX;
        w->is_check[x][part] = is_safe && tc_prng_below(&w->prng, 5) == 0;
        if (is_safe && tc_prng_below(&w->prng, 5) == 0) { /* an attempt meets a conflict */
            (void)prepare(w, x, part);
            finish(w, x, part, /* commits= */ false);
        }
        outcome.parts[part - 1] = prepare(w, x, part);
    }
    if (commits) {
        index_outcome_key(outcome.txid, tc_buf_slice(&w->keys[w->items[x][0]]), &row[0]);
        txn_outcome_encode(&outcome, &row[1]);
        w->applied_ns[x][0] = log_row(w, w->items[x][0], /* with_item= */ true, row);
    }
    for (uint32_t part = 1; part < PARTS; part++)
        finish(w, x, part, commits);
}

static void run_disaster(struct world *w) {
    for (uint32_t t = 0; t < TABLES; t++)
        w->lost_from_ns[t] =
            tc_prng_below(&w->prng, 3) ? (110 + tc_prng_below(&w->prng, 70)) * STEP_NS : UINT64_MAX;
    for (uint32_t x = 0; x < TRANSACTIONS / 2; x++)
        transact(w, x);
    memset(w->lost_from_ns, 0xff, sizeof w->lost_from_ns);
    w->now_ns += tc_prng_below(&w->prng, 300) * STEP_NS;
    for (uint32_t i = 0; i < TRANSACTIONS * PARTS; i++)
        if (w->is_locked[i / PARTS][i % PARTS])
            finish(w, i / PARTS, i % PARTS, w->applied_ns[i / PARTS][0] != 0);
    for (uint32_t x = TRANSACTIONS / 2; x < TRANSACTIONS; x++)
        transact(w, x);
}

static uint64_t torn_in_fact(const struct world *w) {
    uint64_t applied = 0, missing = 0;
    for (uint32_t i = 0; i < TRANSACTIONS * PARTS; i++)
        if (!w->is_check[i / PARTS][i % PARTS])
            *(w->applied_ns[i / PARTS][i % PARTS] ? &applied : &missing) |= UINT64_C(1)
                                                                            << i / PARTS;
    return applied & missing;
}

static uint64_t search(struct world *w, struct torn *t) {
    const uint64_t period_ns = (20 + tc_prng_below(&w->prng, 400)) * STEP_NS;
    uint64_t torn = 0;
    struct entry_write write;
    for (uint32_t table = 0; table < TABLES; table++)
        torn_add_table(t, 1 + table, w->begins_ns[table]);
    for (uint64_t period = 0; period <= w->now_ns / period_ns; period++) {
        for (size_t i = 0; i < TABLES * w->entry_count; i++) {
            assert_int_equal(
                entry_write_decode(tc_buf_slice(&w->log[i % w->entry_count].body), &write), TC_OK);
            if (w->log[i % w->entry_count].table == i / w->entry_count &&
                write.hlc_ns / period_ns == period &&
                write.hlc_ns > w->begins_ns[i / w->entry_count])
                assert_int_equal(torn_add_write(t, 1 + i / w->entry_count, &write), TC_OK);
        }
        torn_end_period(t, (period + 1) * period_ns - 1);
    }
    torn_finish(t);
    for (size_t i = 0; i < t->found_count; i++)
        torn |= (uint64_t)t->found[i]->is_torn << t->found[i]->txid[1];
    return torn;
}

static void undo(struct world *w, const struct torn *t, uint32_t item_count) {
    for (uint32_t item = 0; item < item_count; item++) {
        const struct entry_mutation m = {.op = ENTRY_DELETE, .key = tc_buf_slice(&w->keys[item])};
        const struct torn_item *found = torn_find_item(t, 1 + item % TABLES, m.key);
        for (uint32_t i = 0; found && i < TRANSACTIONS * PARTS; i++)
            if (w->items[i / PARTS][i % PARTS] == item &&
                w->applied_ns[i / PARTS][i % PARTS] >= found->since_ns)
                w->applied_ns[i / PARTS][i % PARTS] = 0;
        if (found) {
            struct entry_write write = {0};
            torn_undo_id(found, item, write.request_id);
            (void)log_entry(w, item, write, &m, 1);
        }
    }
}

/* The first undo is interrupted. */
static bool run_seed(uint64_t seed) {
    static struct world w;
    world_init(&w, seed);
    run_disaster(&w);
    const bool was_torn = torn_in_fact(&w) != 0;
    for (int round = 0; round < 3; round++) {
        struct torn t = {0};
        assert_int_equal(search(&w, &t), torn_in_fact(&w));
        if (round == 2 || !was_torn)
            assert_int_equal(t.found_count + t.items.count + t.part_bytes, 0);
        undo(&w, &t, round == 0 ? (uint32_t)tc_prng_below(&w.prng, ITEMS) : ITEMS);
        torn_deinit(&t);
    }
    world_deinit(&w);
    return was_torn;
}

static void exactly_the_torn_transactions_are_found_and_an_undo_leaves_none(void **state) {
    size_t torn_seeds = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 300; seed++)
        torn_seeds += run_seed(seed);
    assert_in_range(torn_seeds, 150, 299);
}

static void an_undo_from_too_late_a_time_hides_no_earlier_transaction(void **state) {
    static struct world w;
    (void)state;
    for (uint64_t seed = 1; seed <= 100; seed++) {
        world_init(&w, seed);
        run_disaster(&w);
        struct torn t = {0};
        for (uint32_t table = 0; table < TABLES; table++)
            w.begins_ns[table] = 100 * STEP_NS;
        (void)search(&w, &t);
        undo(&w, &t, ITEMS);
        torn_deinit(&t);
        memset(w.begins_ns, 0, sizeof w.begins_ns);
        assert_int_equal(search(&w, &t), torn_in_fact(&w));
        undo(&w, &t, ITEMS);
        assert_int_equal(torn_in_fact(&w), 0);
        torn_deinit(&t);
        world_deinit(&w);
    }
}

/* The commit of the lock is the first lost write, and the outcome has expired since. */
static void a_discarded_lock_tears_a_decision_from_before_the_loss(void **state) {
    static struct world w;
    struct txn_outcome outcome = {.txid = {1}, .part_count = 1};
    struct tc_buf row[2] = {0};
    (void)state;
    world_init(&w, 1);
    w.items[0][1] = 1;
    outcome.parts[0] = prepare(&w, 0, 1);
    index_outcome_key(outcome.txid, tc_buf_slice(&w.keys[0]), &row[0]);
    txn_outcome_encode(&outcome, &row[1]);
    struct torn t = {0};
    assert_in_range(log_row(&w, 0, /* with_item= */ true, row), 1, TORN_MARGIN_NS);
    w.now_ns += 900 * STEP_NS;
    finish(&w, 0, 1, /* commits= */ false);
    assert_int_equal(search(&w, &t), 1);
    torn_deinit(&t);
    world_deinit(&w);
}

static void a_trimmed_log_hides_only_the_transactions_of_its_table(void **state) {
    static struct world w;
    (void)state;
    for (uint64_t seed = 1; seed <= 100; seed++) {
        struct torn t = {0};
        uint64_t elsewhere = (UINT64_C(1) << TRANSACTIONS) - 1;
        world_init(&w, seed);
        run_disaster(&w);
        for (uint32_t i = 0; i < TRANSACTIONS * PARTS; i++)
            elsewhere &= ~((uint64_t)(w.items[i / PARTS][i % PARTS] % TABLES == 0) << i / PARTS);
        w.begins_ns[0] = tc_prng_below(&w.prng, 200) * STEP_NS;
        const uint64_t found = search(&w, &t);
        assert_int_equal(found & elsewhere, torn_in_fact(&w) & elsewhere);
        assert_int_equal(found & ~torn_in_fact(&w), 0);
        torn_deinit(&t);
        world_deinit(&w);
    }
}

/* Only the decision names all parts, and it may be lost. */
static void an_undo_that_could_miss_a_trimmed_part_is_refused(void **state) {
    static struct world w;
    size_t undone = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 500; seed++) {
        struct torn t = {0};
        world_init(&w, seed);
        run_disaster(&w);
        w.begins_ns[0] = tc_prng_below(&w.prng, 200) * STEP_NS;
        const uint64_t found = search(&w, &t);
        if (found != 0 && !t.has_unknown_part) {
            undo(&w, &t, ITEMS);
            assert_int_equal(found & torn_in_fact(&w), 0);
            undone++;
        }
        torn_deinit(&t);
        world_deinit(&w);
    }
    assert_true(undone > 50);
}

/* Only the decision shows whether the part that has survived is the whole transaction. */
static void a_decision_in_a_deleted_table_leaves_the_check_incomplete(void **state) {
    static struct world w;
    struct torn t = {0};
    (void)state;
    world_init(&w, 1);
    w.items[0][1] = 1;
    (void)prepare(&w, 0, 1);
    finish(&w, 0, 1, /* commits= */ true);
    torn_add_table(&t, 2, /* from_ns= */ 0);
    for (size_t i = 0; i < w.entry_count; i++) {
        struct entry_write write;
        assert_int_equal(entry_write_decode(tc_buf_slice(&w.log[i].body), &write), TC_OK);
        assert_int_equal(torn_add_write(&t, 2, &write), TC_OK);
    }
    torn_finish(&t);
    assert_int_equal(t.found_count, 0);
    assert_in_range(t.unchecked_ns, STEP_NS, w.now_ns);
    torn_deinit(&t);
    world_deinit(&w);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_decision_in_a_deleted_table_leaves_the_check_incomplete),
        cmocka_unit_test(exactly_the_torn_transactions_are_found_and_an_undo_leaves_none),
        cmocka_unit_test(an_undo_from_too_late_a_time_hides_no_earlier_transaction),
        cmocka_unit_test(a_discarded_lock_tears_a_decision_from_before_the_loss),
        cmocka_unit_test(a_trimmed_log_hides_only_the_transactions_of_its_table),
        cmocka_unit_test(an_undo_that_could_miss_a_trimmed_part_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
