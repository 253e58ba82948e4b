/* Fill stores every item, and FillChecksum sums the items without their auxiliary rows.
 * Three mutants drop, accept or reject the wrong items, and the same checks catch them.
 */
#include "index_fixture.h"

#include "base/mutant.h"
#include "engine/store/group/group.h"
#include "engine/store/store_control.h"
#include "engine/store/store_private.h"
#include "proto/bytes.h"

#include <stdio.h>

struct sum {
    uint64_t items, lo, hi;
};

static tc_err fill_with_ticket(struct cluster *c, uint64_t ticket, const char *json,
                               struct sum *sent) {
    Tercet__Pb__FillRequest req = TERCET__PB__FILL_REQUEST__INIT;
    ProtobufCBinaryData item = proto_bytes(index_item_of(json));
    ProtobufCBinaryData key = proto_bytes(index_key_of(proto_slice(item)));
    const struct btree_item_hash h = btree_item_hash(proto_slice(key), proto_slice(item));
    *sent = (struct sum){sent->items + 1, sent->lo + h.lo, sent->hi + h.hi};
    req.group_id = GID;
    req.ticket = ticket;
    req.n_keys = req.n_items = 1;
    req.keys = &key;
    req.items = &item;
    for (;;) {
        const uint64_t token = ++c->next_token;
        store_fill(c->nodes[index_leader(c, GID)].store, token, &req);
        const tc_err err = cluster_wait(c, token)->err;
        if (err != TC_EBUSY)
            return err;
        cluster_run(c, 1);
    }
}

static tc_err fill_item(struct cluster *c, const char *json, struct sum *sent) {
    return fill_with_ticket(c, 0, json, sent);
}

static const struct reply *ask_checksum(struct cluster *c, int node,
                                        const Tercet__Pb__FillChecksumRequest *req) {
    const uint64_t token = ++c->next_token;
    store_fill_checksum(c->nodes[node].store, token, req);
    cluster_drain(c, &c->nodes[node]);
    return cluster_wait(c, token);
}

/* Returns the number of pages. */
static int read_sum(struct cluster *c, struct sum *ret) {
    struct tc_buf after = {0};
    int pages = 0;
    *ret = (struct sum){0};
    do {
        Tercet__Pb__FillChecksumRequest req = TERCET__PB__FILL_CHECKSUM_REQUEST__INIT;
        req.group_id = GID;
        req.after = proto_bytes(tc_buf_slice(&after));
        const struct reply *page = ask_checksum(c, index_leader(c, GID), &req);
        assert_int_equal(page->err, TC_OK);
        Tercet__Pb__FillChecksumReply *r =
            tercet__pb__fill_checksum_reply__unpack(NULL, page->payload.len, page->payload.data);
        assert_non_null(r);
        *ret = (struct sum){ret->items + r->items, ret->lo + r->sum_lo, ret->hi + r->sum_hi};
        tc_buf_clear(&after);
        tc_buf_append_slice(&after, proto_slice(r->next));
        tercet__pb__fill_checksum_reply__free_unpacked(r, NULL);
        pages++;
    } while (after.len > 0);
    tc_buf_deinit(&after);
    return pages;
}

static void fill_violating(struct cluster *c, struct sum *sent) {
    char too_long[2400];
    (void)snprintf(too_long, sizeof too_long, ITEM("a", "4", "4", ",\"g\":{\"S\":\"%02049d\"}"), 0);
    index_install_schema(c, 1);
    assert_int_equal(fill_item(c, ITEM("a", "1", "1", ",\"g\":{\"S\":\"q\"}"), sent), TC_OK);
    assert_int_equal(fill_item(c, ITEM("a", "2", "2", ",\"g\":{\"N\":\"7\"}"), sent), TC_OK);
    assert_int_equal(fill_item(c, ITEM("a", "3", "3", ",\"g\":{\"S\":\"\"}"), sent), TC_OK);
    assert_int_equal(fill_item(c, too_long, sent), TC_OK);
    cluster_run(c, 2000);
    index_check_rows(c, GID, tc_mutant ? 1 : 4); /* every item has a row in the local index */
    assert_int_equal(
        fill_item(c, "{\"pk\":{\"S\":\"a\"},\"sk\":{\"S\":\"5\"},\"l\":{\"S\":\"x\"}}", sent),
        TC_OK);
}

static void items_that_violate_an_index_are_stored(void **state) {
    struct cluster *c = *state;
    struct sum sent = {0}, stored;
    tc_mutant = NULL;
    fill_violating(c, &sent);
    read_sum(c, &stored);
    assert_memory_equal(&stored, &sent, sizeof sent);
    assert_int_equal(store__find(c->nodes[0].store, GID)->data.aux.outbox_count, 1);
}

static void the_checksum_shows_dropped_items(void **state) {
    struct sum sent = {0}, stored;
    tc_mutant = "restore-drops-violating-items";
    fill_violating(*state, &sent);
    read_sum(*state, &stored);
    assert_int_equal(stored.items, 1);
    assert_int_not_equal(stored.lo, sent.lo);
}

static void a_collection_may_exceed_its_limit(void **state) {
    struct cluster *c = *state;
    struct sum sent = {0}, stored;
    tc_mutant = NULL;
    index_install_schema(c, 1);
    for (int n = 0; n < NODES; n++)
        c->nodes[n].store->options.collection_bytes_max = 10;
    assert_int_equal(fill_item(c, ITEM("a", "1", "1", ""), &sent), TC_OK);
    assert_int_equal(fill_item(c, ITEM("a", "2", "2", ""), &sent), TC_OK);
    read_sum(c, &stored);
    assert_memory_equal(&stored, &sent, sizeof sent);
    tc_mutant = "restore-limits-collections";
    assert_int_equal(fill_item(c, ITEM("a", "3", "3", ""), &sent), TC_ELIMIT);
}

static void the_checksum_is_paged_and_comes_from_the_leader(void **state) {
    struct cluster *c = *state;
    struct sum sent = {0}, stored;
    char json[128];
    tc_mutant = NULL;
    index_install_schema(c, 1);
    for (int i = 0; i < 300; i++) {
        (void)snprintf(json, sizeof json, ITEM("p%d", "%d", "1", T(FUTURE)), i % 7, i);
        assert_int_equal(fill_item(c, json, &sent), TC_OK);
    }
    struct store *leader = c->nodes[index_leader(c, GID)].store;
    leader->reading.excused_reads += store_reads(leader).blocking;
    leader->options.readers = 1;
    leader->options.slice_bytes = 1000; /* a page ends with its slice */
    assert_true(read_sum(c, &stored) > 1);
    assert_memory_equal(&stored, &sent, sizeof sent);
    Tercet__Pb__FillChecksumRequest req = TERCET__PB__FILL_CHECKSUM_REQUEST__INIT;
    req.group_id = GID;
    assert_int_equal(ask_checksum(c, (index_leader(c, GID) + 1) % NODES, &req)->err, TC_ENOTLEADER);
    req.group_id = 999;
    assert_int_equal(ask_checksum(c, 0, &req)->err, TC_ENOTFOUND);
}

static uint64_t new_ticket(struct cluster *c) {
    Tercet__Pb__FillRequest req = TERCET__PB__FILL_REQUEST__INIT;
    struct store *leader = c->nodes[index_leader(c, GID)].store;
    const uint64_t token = ++c->next_token;
    req.group_id = GID;
    req.new_ticket = true;
    store_fill(leader, token, &req);
    assert_int_equal(cluster_wait(c, token)->err, TC_OK);
    return store__find(leader, GID)->serve.fill_ticket;
}

static void only_the_newest_ticket_is_accepted(void **state) {
    struct cluster *c = *state;
    struct sum sent = {0}, rejected = {0}, stored;
    tc_mutant = NULL;
    index_install_schema(c, 1);
    const uint64_t first = new_ticket(c);
    assert_int_equal(fill_with_ticket(c, first, ITEM("a", "1", "1", ""), &sent), TC_OK);
    const uint64_t second = new_ticket(c);
    assert_int_equal(fill_with_ticket(c, first, ITEM("a", "2", "2", ""), &rejected), TC_ESTALE);
    assert_int_equal(fill_with_ticket(c, second, ITEM("a", "3", "3", ""), &sent), TC_OK);
    /* An older scrubber sends no ticket. */
    assert_int_equal(fill_item(c, ITEM("a", "4", "4", ""), &sent), TC_OK);
    assert_int_equal(fill_with_ticket(c, second, ITEM("a", "5", "5", ""), &rejected), TC_ESTALE);
    read_sum(c, &stored);
    assert_memory_equal(&stored, &sent, sizeof sent);
    tc_mutant = "fill-from-replaced-worker";
    assert_int_equal(fill_with_ticket(c, first, ITEM("a", "2", "2", ""), &rejected), TC_OK);
}

static void a_ticket_ends_with_the_term(void **state) {
    struct cluster *c = *state;
    struct sum sent = {0};
    tc_mutant = NULL;
    index_install_schema(c, 1);
    const uint64_t ticket = new_ticket(c);
    assert_true(store__group_resign(store__find(c->nodes[index_leader(c, GID)].store, GID), false));
    cluster_run(c, 5000);
    assert_int_equal(fill_with_ticket(c, ticket, ITEM("a", "1", "1", ""), &sent), TC_ESTALE);
    assert_int_equal(fill_with_ticket(c, new_ticket(c), ITEM("a", "1", "1", ""), &sent), TC_OK);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, index_setup, index_teardown)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(items_that_violate_an_index_are_stored),
        TEST(the_checksum_shows_dropped_items),
        TEST(only_the_newest_ticket_is_accepted),
        TEST(a_ticket_ends_with_the_term),
        TEST(a_collection_may_exceed_its_limit),
        TEST(the_checksum_is_paged_and_comes_from_the_leader),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
