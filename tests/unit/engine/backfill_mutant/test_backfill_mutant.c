/* The backfill of a new global index must deliver the current row for every item. Each case runs
 * once with the correct store and once with a mutant that loses rows. */
#include "index_fixture.h"

#include "base/hash.h"
#include "base/mutant.h"
#include "core/item/item.h"

#include <stdio.h>

enum {
    ITEMS = 50,
};

/* A model of the index, which keeps the first row with the highest version under each key. */
static struct row {
    uint64_t key_hash;
    uint64_t version;
    bool current; /* the row shows the item's final value */
} rows[ITEMS];
static size_t row_count;

static void store_row(const Tercet__Pb__IndexRow *m) {
    uint64_t key_hash = tc_hash64(tc_slice(m->key.data, m->key.len), 0);
    size_t i = 0;
    while (i < row_count && rows[i].key_hash != key_hash)
        i++;
    assert_true(i < ITEMS);
    if (i == row_count)
        rows[row_count++] = (struct row){.key_hash = key_hash};
    if (m->version <= rows[i].version)
        return;
    struct item_value v;
    rows[i].version = m->version;
    rows[i].current = item_get(tc_slice(m->item.data, m->item.len), TC_SLICE_LIT("final"), &v);
}

static void accept_rows(struct cluster *c, struct node *n, const struct store_effect *e) {
    Tercet__Pb__IndexRequest *m =
        tercet__pb__index_request__unpack(NULL, e->payload.len, e->payload.data);
    tc_err errs[STORE_INDEX_ROWS_MAX] = {TC_OK};
    (void)c;
    assert_non_null(m);
    for (size_t i = 0; i < m->n_rows; i++)
        store_row(m->rows[i]);
    store_index_done(n->store, e->token, errs, m->n_rows);
    tercet__pb__index_request__free_unpacked(m, NULL);
}

static size_t count_current_rows(void) {
    size_t count = 0;
    for (size_t i = 0; i < row_count; i++)
        count += rows[i].current;
    return count;
}

/* The result is valid until the next call. */
static const char *item_json(int number, bool final) {
    static char json[160];
    snprintf(json, sizeof json, ITEM("k%d", "1", "5", ",\"g\":{\"S\":\"q\"}%s"), number,
             final ? ",\"final\":{\"S\":\"yes\"}" : "");
    return json;
}

/* One item exists. The index rejects all rows for a second and then accepts them. */
static size_t rows_after_rejection(struct cluster *c) {
    row_count = 0;
    index_put(c, GID, item_json(0, /* final= */ true));
    index_install_schema(c, 1);
    cluster_run(c, 1000);
    c->on_rows = accept_rows;
    cluster_run(c, 10000);
    return count_current_rows();
}

/* Each item is overwritten once, on slow disks, while the schema takes effect. Some of those writes
 * are therefore in flight when the backfill could start. */
static size_t rows_after_concurrent_writes(struct cluster *c) {
    const struct index_schema schema = index_schema_at(1);
    uint64_t tokens[ITEMS], version = 0;
    row_count = 0;
    c->on_rows = accept_rows;
    for (int i = 0; i < ITEMS; i++)
        index_put(c, GID, item_json(i, /* final= */ false));
    int leader = index_leader(c, GID);
    for (int n = 0; n < NODES; n++)
        c->nodes[n].disk_ms = 100;
    for (int i = 0; i < ITEMS; i++) {
        if (version == 0)
            (void)index_set_schema(c, leader, GID, &schema, &version);
        tokens[i] = index_send(c, leader, GID, TERCET__PB__ITEM_OP__ITEM_PUT,
                               item_json(i, /* final= */ true), 100000 + (uint64_t)i);
        cluster_run(c, STEP_MS);
    }
    assert_int_equal(version, 1);
    for (int i = 0; i < ITEMS; i++)
        assert_int_equal(cluster_wait(c, tokens[i])->err, TC_OK);
    cluster_run(c, 5000);
    return count_current_rows();
}

static void backfill_resends_rejected_rows(void **state) {
    tc_mutant = NULL;
    assert_int_equal(rows_after_rejection(*state), 1);
}

static void mutant_loses_rejected_rows(void **state) {
    tc_mutant = "backfill-ignores-rejection";
    assert_int_equal(rows_after_rejection(*state), 0);
}

static void backfill_includes_writes_in_flight(void **state) {
    tc_mutant = NULL;
    assert_int_equal(rows_after_concurrent_writes(*state), ITEMS);
}

static void mutant_misses_writes_in_flight(void **state) {
    tc_mutant = "backfill-before-apply";
    assert_true(rows_after_concurrent_writes(*state) < ITEMS);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, index_setup, index_teardown)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(backfill_resends_rejected_rows),
        TEST(mutant_loses_rejected_rows),
        TEST(backfill_includes_writes_in_flight),
        TEST(mutant_misses_writes_in_flight),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
