/* Transactions on a table with secondary indexes and a TTL attribute. */
#include "coordinator.h"

#include "core/index/index_aux.h"
#include "core/index/index_range.h"
#include "engine/store/replica/read.h"

/* Commit at the primary partition, which has no item of its own. The lock remains. */
static void commit_attempt(struct attempt *a) {
    Tercet__Pb__TxnRequest req = step_of(a, TERCET__PB__TXN_STEP__TXN_DECIDE);
    Tercet__Pb__TxnPart *part = &a->lock;
    req.parts = &part;
    req.n_parts = 1;
    assert_int_equal(call_leader(&req), TERCET__PB__TXN_OUTCOME__TXN_COMMITTED);
}

/* ---- consistent reads */

enum read_kind {
    QUERY,
    QUERY_REVERSE,
    QUERY_NEXT_PAGE,
    SCAN,
    SCAN_SEGMENT,
    READ_KINDS
};

/* The bounds of a Query on the local index for pk = "a" and l BETWEEN 10 AND 20. */
static void query_bounds(struct tc_buf *start, struct tc_buf *end) {
    const struct index_schema schema = index_schema_at(1);
    struct tc_slice item = index_item_of(ITEM("a", "0", "10", ",\"high\":{\"N\":\"20\"}"));
    struct item_value hash;
    struct index_condition c = {.hash = &hash, .compare = INDEX_BETWEEN};
    assert_true(item_get(item, TC_SLICE_LIT("pk"), &hash));
    assert_true(item_get(item, TC_SLICE_LIT("l"), &c.low));
    assert_true(item_get(item, TC_SLICE_LIT("high"), &c.high));
    index_range(&schema.defs[0], &c, start, end);
}

/* Return true if a consistent read of the local index returns exactly these sort keys. */
static bool read_returns(enum read_kind kind, const char *expected) {
    Tercet__Pb__RangeRequest req = TERCET__PB__RANGE_REQUEST__INIT;
    struct tc_buf start = {0}, end = {0}, got = {0};
    query_bounds(&start, &end);
    req.group_id = GID;
    req.consistent = req.auxiliary = true;
    req.index_id = 1;
    req.reverse = kind == QUERY_REVERSE;
    if (kind == QUERY_NEXT_PAGE)
        req.after = proto_bytes(tc_buf_slice(&start));
    if (kind != SCAN)
        req.start = proto_bytes(tc_slice(start.data, kind == SCAN_SEGMENT ? 8 : start.len));
    if (kind < SCAN)
        req.end = proto_bytes(tc_buf_slice(&end));
    int n = leader_node();
    uint64_t token = ++cluster.next_token;
    store_range_request(cluster.nodes[n].store, token, &req);
    const struct reply *r = wait_for(token);
    assert_int_equal(r->err, TC_OK);
    Tercet__Pb__RangeReply *page =
        tercet__pb__range_reply__unpack(NULL, r->payload.len, r->payload.data);
    for (struct tc_reader items = tc_reader(proto_slice(page->items)); !tc_reader_at_end(&items);) {
        struct item_value sk;
        assert_true(item_get(tc_reader_lenbytes(&items), TC_SLICE_LIT("sk"), &sk));
        tc_buf_append_slice(&got, sk.body);
    }
    bool same = tc_slice_eq(tc_buf_slice(&got), tc_slice_str(expected));
    tercet__pb__range_reply__free_unpacked(page, NULL);
    tc_buf_deinit(&start);
    tc_buf_deinit(&end);
    tc_buf_deinit(&got);
    return same;
}

bool local_index_reads_see_commits(void) {
    static const struct {
        const char *item; /* NULL: the item is deleted */
        const char *expected[READ_KINDS];
    } steps[] = {
        {ITEM("a", "x", "12", ""), {"xy", "yx", "xy", "xy", "xy"}}, /* created */
        {ITEM("a", "x", "18", ""), {"yx", "xy", "yx", "yx", "yx"}}, /* moved within the range */
        {ITEM("a", "x", "5", ""), {"y", "y", "y", "xy", "xy"}},     /* moved out of the range */
        {ITEM("a", "x", "19", ""), {"yx", "xy", "yx", "yx", "yx"}}, /* moved into the range */
        {NULL, {"y", "y", "y", "y", "y"}},
    };
    struct tc_arena memory = {0};
    bool holds = true;
    cluster.epoch = 0;
    index_install_schema(&cluster, 1);
    index_put(&cluster, GID, ITEM("a", "y", "15", ""));
    for (enum read_kind kind = 0; holds && kind < READ_KINDS; kind++) {
        for (size_t i = 0; holds && i < sizeof steps / sizeof steps[0]; i++) {
            struct attempt a =
                steps[i].item
                    ? prepare_item(TERCET__PB__ITEM_OP__ITEM_PUT, steps[i].item, &memory)
                    : prepare_item(TERCET__PB__ITEM_OP__ITEM_DELETE, steps[0].item, &memory);
            assert_true(read_returns(kind, i ? steps[i - 1].expected[kind] : "y"));
            commit_attempt(&a);
            holds = read_returns(kind, steps[i].expected[kind]);
        }
    }
    tc_arena_deinit(&memory);
    return holds;
}

/* ---- a schema change between prepare and commit */

/* Add a global index on the string attribute h. */
static void add_index(void) {
    struct index_schema s = index_schema_at(2);
    uint64_t version = 0;
    s.defs[s.def_count++] = (struct index_def){.id = 10,
                                               .name = TC_SLICE_LIT("by-h"),
                                               .global = true,
                                               .table_id = 56,
                                               .hash = {{TC_SLICE_LIT("h"), ITEM_S}},
                                               .hash_count = 1,
                                               .projection = INDEX_ALL};
    for (int i = 0; i < PATIENCE && version < 2; i++) {
        (void)index_set_schema(&cluster, leader_node(), GID, &s, &version);
        run_for(STEP_MS);
    }
    assert_int_equal(version, 2);
}

/* Return the value of an auxiliary row, or an empty slice. Frees `key`. */
static struct tc_slice row_at(struct tc_buf *key) {
    struct replica *r = store__find(cluster.nodes[leader_node()].store, GID);
    struct tc_slice value = TC_SLICE_EMPTY;
    assert_int_equal(store__read_applied(r, tc_buf_slice(key), &value), TC_OK);
    tc_buf_deinit(key);
    return value;
}

bool violating_item_keeps_other_indexes(void) {
    struct tc_arena memory = {0};
    struct tc_buf key = {0};
    struct index_outbox outbox;
    cluster.epoch = 0;
    index_install_schema(&cluster, 1);
    index_put(&cluster, GID, ITEM("a", "x", "5", T("9999999998")));
    struct attempt a = prepare_item(
        TERCET__PB__ITEM_OP__ITEM_PUT,
        ITEM("a", "x", "15", T(FUTURE) ",\"g\":{\"S\":\"g\"},\"h\":{\"N\":\"1\"}"), &memory);
    add_index();
    commit_attempt(&a);
    finish_attempt(&a);

    bool holds = read_returns(QUERY, "x") && read_returns(SCAN, "x");
    index_expiry_key(9999999998, proto_slice(a.lock.key), &key);
    holds = row_at(&key).len == 0 && holds;
    index_expiry_key(9999999999, proto_slice(a.lock.key), &key);
    holds = row_at(&key).len > 0 && holds;
    index_outbox_key(proto_slice(a.lock.key), &key);
    holds = index_outbox_decode(row_at(&key), &outbox) == TC_OK && holds &&
            index_outbox_is_marked(&outbox, 9) && !index_outbox_is_marked(&outbox, 10);

    if (holds) /* otherwise the size of the item collection is wrong, and a delete may fail */
        index_delete(&cluster, GID, ITEM("a", "x", "15", ""));
    holds = holds && read_returns(SCAN, "");
    tc_arena_deinit(&memory);
    return holds;
}
