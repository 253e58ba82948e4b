/* When the outbox sends rows to global indexes. */
#include "rules.h"

#include "core/index/index_aux.h"

#include <stdio.h>

enum {
    NEW_INDEX_ID = 10,
    NEW_INDEX_TABLE_ID = 56,
    WRITES_MS = 150, /* longer than the leader takes to notice a new schema */
};

static struct {
    uint64_t all;
    uint64_t new_index;
    uint64_t early; /* for the new index, before the barrier of its backfill was applied */
} batches;

static bool is_barrier_applied(struct node *n) {
    struct tc_buf key = {0};
    struct tc_slice value;
    index_backfill_key(NEW_INDEX_ID, &key);
    tc_err err = lsm_get(store__find(n->store, GID)->tree, tc_buf_slice(&key), &value);
    tc_buf_deinit(&key);
    return err == TC_OK;
}

static void accept_rows(struct cluster *c, struct node *from, const struct store_effect *e) {
    (void)c;
    batches.all++;
    if (e->table_id == NEW_INDEX_TABLE_ID) {
        batches.new_index++;
        batches.early += !is_barrier_applied(from);
    }
    cluster_refuse_rows(from, e, TC_OK);
}

/* Write a new item every millisecond. */
static void write_continuously(struct cluster *c, int leader, int ms) {
    char json[128];
    for (; ms > 0; ms--) {
        uint64_t id = ++c->next_id;
        snprintf(json, sizeof json, ITEM("a", "%lu", "1", ",\"g\":{\"S\":\"q\"}"),
                 (unsigned long)id);
        (void)index_send(c, leader, GID, TERCET__PB__ITEM_OP__ITEM_PUT, json, id);
        cluster_run(c, 1);
    }
}

static bool add_index_under_load(int delay_ms) {
    struct cluster *c = open_cluster();
    struct index_schema schema = index_schema_at(2);
    struct index_def *added = &schema.defs[schema.def_count++];
    uint64_t version = 0;
    *added = schema.defs[1];
    added->id = NEW_INDEX_ID;
    added->name = TC_SLICE_LIT("by-g-again");
    added->table_id = NEW_INDEX_TABLE_ID;
    memset(&batches, 0, sizeof batches);
    c->on_rows = accept_rows;
    index_install_schema(c, 1);
    cluster_run(c, 1000);
    int leader = index_leader(c, GID);
    write_continuously(c, leader, delay_ms);
    assert_int_equal(index_set_schema(c, leader, GID, &schema, &version), TC_EBUSY); /* proposed */
    write_continuously(c, leader, WRITES_MS);
    cluster_run(c, 1000);
    assert_true(batches.new_index > 0);
    index_teardown(NULL);
    return batches.early == 0;
}

/* Until the barrier is applied, writes that were evaluated without the new index may be in flight.
 * They would not remove a row of that index, so it would stay there forever. The delays vary the
 * time between the new schema and the leader's periodic upkeep. */
bool new_index_gets_no_row_before_its_barrier(void) {
    bool holds = true;
    for (int delay_ms = 20; delay_ms < 40 && holds; delay_ms += 7)
        holds = add_index_under_load(delay_ms);
    return holds;
}

/* The pending row is in every replica's checkpoint, and no write follows the restart. */
bool pending_rows_are_sent_after_a_restart(void) {
    struct cluster *c = open_cluster();
    index_install_schema(c, 1);
    cluster_run(c, 1000); /* the backfill of the empty table finishes */
    index_put(c, GID, ITEM("a", "1", "5", ",\"g\":{\"S\":\"q\"}"));
    cluster_run(c, 2000); /* the index is unavailable */
    for (int n = 0; n < NODES; n++) {
        cluster_stop(c, n, /* power_loss= */ false);
        cluster_start(c, n);
    }
    memset(&batches, 0, sizeof batches);
    c->on_rows = accept_rows;
    cluster_run(c, 5000);
    index_teardown(NULL);
    return batches.all > 0;
}
