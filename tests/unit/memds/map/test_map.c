/* Tests of the memds routing map: pushes, lookups and synchronization. */
#include "base/prng.h"
#include "memds/map/map.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#define SECOND UINT64_C(1000000000)
enum {
    NOW_MS = 1000000,
    RECORDS_MAX = 10000
};

/* Return both clocks at ns nanoseconds after the start of the test. */
static struct map_time at(uint64_t ns) {
    return (struct map_time){.ns = ns, .ms = NOW_MS + ns / 1000000};
}

static ProtobufCBinaryData bytes(const char *text) {
    return (ProtobufCBinaryData){.len = strlen(text), .data = (uint8_t *)(uintptr_t)text};
}

static struct map_counts push_partition(struct map *m, uint64_t group_id, uint64_t table_id,
                                        const char *start, const char *end, uint64_t epoch,
                                        uint64_t round) {
    Tercet__Pb__Partition p = TERCET__PB__PARTITION__INIT;
    p.group_id = group_id;
    p.table_id = table_id;
    p.start = bytes(start);
    p.end = bytes(end);
    p.epoch = epoch;
    p.leader_round = round;
    Tercet__Pb__Partition *list[] = {&p};
    Tercet__Pb__PushRequest push = TERCET__PB__PUSH_REQUEST__INIT;
    push.n_partitions = 1;
    push.partitions = list;
    struct map_counts counts = {0};
    assert_int_equal(map_push(m, &push, NOW_MS, &counts), TC_OK);
    return counts;
}

static struct map_counts push_table(struct map *m, const char *name, uint64_t id, uint64_t version,
                                    bool deleted) {
    Tercet__Pb__TableRecord t = TERCET__PB__TABLE_RECORD__INIT;
    t.name = (char *)(uintptr_t)name;
    t.table_id = id;
    t.version = version;
    t.deleted = deleted;
    Tercet__Pb__TableRecord *list[] = {&t};
    Tercet__Pb__PushRequest push = TERCET__PB__PUSH_REQUEST__INIT;
    push.n_tables = 1;
    push.tables = list;
    struct map_counts counts = {0};
    assert_int_equal(map_push(m, &push, NOW_MS, &counts), TC_OK);
    return counts;
}

static void push_removed(struct map *m, uint64_t group_id) {
    Tercet__Pb__PushRequest push = TERCET__PB__PUSH_REQUEST__INIT;
    push.n_removed_group_ids = 1;
    push.removed_group_ids = &group_id;
    struct map_counts counts = {0};
    assert_int_equal(map_push(m, &push, NOW_MS, &counts), TC_OK);
}

/* Look up through the packed reply, as a router does. A group_id of 0 means that the reply has no
 * partition. */
static tc_err look_up(struct map *m, const char *name, uint64_t id, const char *key, bool before,
                      uint64_t now_ns, uint64_t *ret_group_id) {
    Tercet__Pb__Lookup l = TERCET__PB__LOOKUP__INIT;
    l.table = (char *)(uintptr_t)(name ? name : "");
    l.table_id = id;
    l.has_key = key != NULL;
    l.key = bytes(key ? key : "");
    l.before = before;
    Tercet__Pb__Lookup *list[] = {&l};
    Tercet__Pb__LookupRequest request = TERCET__PB__LOOKUP_REQUEST__INIT;
    request.n_lookups = 1;
    request.lookups = list;
    struct tc_buf out = {0};
    assert_int_equal(map_append_reply(m, &request, now_ns, &out), TC_OK);
    Tercet__Pb__LookupReply *reply = tercet__pb__lookup_reply__unpack(NULL, out.len, out.data);
    assert_non_null(reply);
    assert_int_equal(reply->n_results, 1);
    const Tercet__Pb__LookupResult *r = reply->results[0];
    Tercet__Pb__Partition *p =
        tercet__pb__partition__unpack(NULL, r->partition.len, r->partition.data);
    Tercet__Pb__TableRecord *t =
        tercet__pb__table_record__unpack(NULL, r->table.len, r->table.data);
    assert_true(p != NULL && t != NULL);
    *ret_group_id = p->group_id;
    if (r->table.len)
        assert_string_equal(t->name, name);
    const tc_err err = (tc_err)r->err;
    assert_true(err != TC_OK || (r->table.len > 0) == (name != NULL));
    tercet__pb__partition__free_unpacked(p, NULL);
    tercet__pb__table_record__free_unpacked(t, NULL);
    tercet__pb__lookup_reply__free_unpacked(reply, NULL);
    tc_buf_deinit(&out);
    return err;
}

/* Four of five lookups are for the same table. With `once`, its record is included only for the
 * first. */
static void a_record_is_written_once(void **state) {
    (void)state;
    char *const names[] = {(char[]){"t"}, (char[]){"t"}, (char[]){"none"}, (char[]){"t"},
                           (char[]){"u"}};
    Tercet__Pb__Lookup l[5], *list[5];
    Tercet__Pb__LookupRequest request = TERCET__PB__LOOKUP_REQUEST__INIT;
    struct map m;
    map_init(&m, 100, at(0));
    push_table(&m, "t", 7, 1, false);
    push_table(&m, "u", 8, 1, false);
    for (size_t i = 0; i < 5; i++) {
        tercet__pb__lookup__init(&l[i]);
        l[i].table = names[i];
        list[i] = &l[i];
    }
    request.lookups = list;
    request.n_lookups = 5;
    for (int once = 0; once <= 1; once++) {
        const uint32_t same[] = {0, 1, 0, 1, 0};
        struct tc_buf out = {0};
        request.once = once;
        assert_int_equal(map_append_reply(&m, &request, MAP_WARM_NS, &out), TC_OK);
        Tercet__Pb__LookupReply *reply = tercet__pb__lookup_reply__unpack(NULL, out.len, out.data);
        assert_non_null(reply);
        assert_int_equal(reply->n_results, 5);
        for (size_t i = 0; i < 5; i++) {
            const Tercet__Pb__LookupResult *r = reply->results[i];
            assert_int_equal(r->same, once ? same[i] : 0);
            assert_int_equal(r->table.len > 0, i != 2 && r->same == 0);
            assert_int_equal(r->err, i == 2 ? TC_ENOTFOUND : TC_OK);
        }
        tercet__pb__lookup_reply__free_unpacked(reply, NULL);
        tc_buf_deinit(&out);
    }
    map_deinit(&m);
}

static void an_empty_map_never_reports_not_found(void **state) {
    (void)state;
    struct map m;
    uint64_t group_id;
    map_init(&m, RECORDS_MAX, at(10 * SECOND));
    assert_int_equal(look_up(&m, "t", 0, NULL, false, 1000 * SECOND, &group_id), TC_EUNAVAILABLE);
    assert_int_equal(look_up(&m, NULL, 7, "k", false, 1000 * SECOND, &group_id), TC_EUNAVAILABLE);
    push_removed(&m, 5); /* a removal alone does not warm the map */
    assert_int_equal(look_up(&m, "t", 0, NULL, false, 1000 * SECOND, &group_id), TC_EUNAVAILABLE);
    (void)push_table(&m, "other", 9, 1, false);
    assert_int_equal(look_up(&m, "t", 0, NULL, false, 11 * SECOND, &group_id), TC_EUNAVAILABLE);
    assert_int_equal(look_up(&m, "other", 0, NULL, false, 11 * SECOND, &group_id), TC_OK);
    assert_int_equal(look_up(&m, "t", 0, NULL, false, 12 * SECOND, &group_id), TC_ENOTFOUND);
    assert_int_equal(look_up(&m, NULL, 7, "k", false, 12 * SECOND, &group_id), TC_ENOTFOUND);
    map_deinit(&m);
    map_init(&m, RECORDS_MAX, at(0));
    m.predates_tables = true; /* a new cluster's map needs one push, but no time */
    assert_false(map_warm(&m, 0));
    (void)push_table(&m, "other", 9, 1, false);
    assert_true(map_warm(&m, 0));
    map_deinit(&m);
    map_init(&m, RECORDS_MAX, at(10 * SECOND));
    map_peer_synced(&m, at(0), 0);
    assert_int_equal(look_up(&m, "t", 0, NULL, false, 10 * SECOND, &group_id), TC_ENOTFOUND);
    assert_int_equal(look_up(&m, NULL, 0, "k", false, 10 * SECOND, &group_id), TC_EINVAL);
    map_deinit(&m);
}

static void partitions_are_found_by_floor(void **state) {
    (void)state;
    struct map m;
    uint64_t group_id;
    map_init(&m, RECORDS_MAX, at(0));
    map_peer_synced(&m, at(0), 0);
    (void)push_table(&m, "orders", 7, 1, false);
    (void)push_partition(&m, 1, 7, "", "g", 1, 1);
    (void)push_partition(&m, 2, 7, "g", "p", 1, 1);
    (void)push_partition(&m, 3, 7, "p", "", 1, 1);
    (void)push_partition(&m, 9, 8, "", "", 1, 1);
    static const struct {
        const char *key;
        bool before;
        uint64_t group_id;
    } cases[] = {{"", false, 1},  {"f", false, 1}, {"g", false, 2}, {"gg", false, 2},
                 {"z", false, 3}, {"g", true, 1},  {"ga", true, 2}, {"p", true, 2},
                 {"z", true, 3},  {"", true, 3}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(look_up(&m, NULL, 7, cases[i].key, cases[i].before, 0, &group_id), TC_OK);
        assert_int_equal(group_id, cases[i].group_id);
    }
    assert_int_equal(look_up(&m, "orders", 0, "h", false, 0, &group_id), TC_OK);
    assert_int_equal(group_id, 2);
    assert_int_equal(look_up(&m, NULL, 8, "h", true, 0, &group_id), TC_OK);
    assert_int_equal(group_id, 9);
    assert_int_equal(look_up(&m, NULL, 6, "h", false, 0, &group_id), TC_ENOTFOUND);
    map_deinit(&m);
}

static void the_newer_push_wins(void **state) {
    (void)state;
    struct map m;
    uint64_t group_id;
    map_init(&m, RECORDS_MAX, at(0));
    map_peer_synced(&m, at(0), 0);
    assert_int_equal(push_partition(&m, 1, 7, "", "", 2, 5).taken, 1);
    assert_int_equal(push_partition(&m, 1, 7, "", "", 2, 5).stale, 1);
    assert_int_equal(push_partition(&m, 1, 7, "", "", 2, 4).stale, 1);
    assert_int_equal(push_partition(&m, 1, 7, "", "", 1, 9).stale, 1);
    assert_int_equal(push_partition(&m, 1, 7, "", "", 2, 6).taken, 1);
    /* During a split, the map has a gap until the right half is known. Lookups in the gap are
     * unavailable. */
    assert_int_equal(push_partition(&m, 2, 7, "", "m", 3, 1).taken, 1);
    assert_int_equal(look_up(&m, NULL, 7, "a", false, 0, &group_id), TC_OK);
    assert_int_equal(group_id, 2);
    assert_int_equal(look_up(&m, NULL, 7, "x", false, 0, &group_id), TC_EUNAVAILABLE);
    assert_int_equal(push_partition(&m, 3, 7, "m", "", 3, 1).taken, 1);
    assert_int_equal(look_up(&m, NULL, 7, "x", false, 0, &group_id), TC_OK);
    assert_int_equal(group_id, 3);
    push_removed(&m, 1); /* the parent's record has already been replaced */
    assert_int_equal(look_up(&m, NULL, 7, "a", false, 0, &group_id), TC_OK);
    map_deinit(&m);
}

static void removals_win_and_expire(void **state) {
    (void)state;
    struct map m;
    uint64_t group_id;
    map_init(&m, RECORDS_MAX, at(0));
    (void)push_table(&m, "orders", 7, 3, false);
    (void)push_partition(&m, 1, 7, "", "", 2, 5);
    push_removed(&m, 1);
    assert_int_equal(push_table(&m, "orders", 7, 4, true).taken, 1);
    assert_int_equal(push_table(&m, "orders", 7, 3, false).stale, 1);
    assert_int_equal(push_partition(&m, 1, 7, "", "", 2, 900).stale, 1);
    /* Tombstones give TC_ENOTFOUND even though the map is not warm. */
    assert_int_equal(look_up(&m, "orders", 0, NULL, false, 0, &group_id), TC_ENOTFOUND);
    assert_int_equal(look_up(&m, NULL, 7, "k", false, 0, &group_id), TC_ENOTFOUND);
    assert_int_equal(look_up(&m, "never", 0, NULL, false, 0, &group_id), TC_EUNAVAILABLE);
    assert_true(perkle_count(&m.tree) == 2 && perkle_live_count(&m.tree) == 0);
    assert_int_equal(perkle_purge(&m.tree, NOW_MS + MAP_TOMBSTONE_MS - 1, 10), 0);
    assert_int_equal(perkle_purge(&m.tree, NOW_MS + MAP_TOMBSTONE_MS, 10), 2);
    (void)push_table(&m, "orders", 12, 5, false);
    assert_int_equal(look_up(&m, "orders", 0, NULL, false, 0, &group_id), TC_OK);
    map_deinit(&m);
}

/* Run one round in which a syncs from b, using packed messages. */
static tc_err run_round(struct map *a, struct map *b, uint64_t now_ns) {
    struct perkle_sync round = {0};
    struct tc_buf prefix = {0};
    struct tc_buf packed = {0};
    bool all_warm = true;
    uint64_t told_ms_ago = 0;
    tc_err err = TC_OK;
    perkle_sync_start(&round, &a->tree);
    while (err == TC_OK && perkle_sync_next(&round, &prefix)) {
        tc_buf_clear(&packed);
        const Tercet__Pb__SyncRequest request = map_sync_request(a, tc_buf_slice(&prefix), now_ns);
        assert_int_equal(map_append_sync(b, &request, at(now_ns), &packed), TC_OK);
        Tercet__Pb__SyncReply *reply =
            tercet__pb__sync_reply__unpack(NULL, packed.len, packed.data);
        assert_non_null(reply);
        struct map_peer_state peer_state = {.warm = false};
        err = map_merge_sync(&round, tc_buf_slice(&prefix), reply, at(now_ns).ms, &peer_state);
        all_warm = all_warm && peer_state.warm;
        told_ms_ago = peer_state.told_ms_ago > told_ms_ago ? peer_state.told_ms_ago : told_ms_ago;
        tercet__pb__sync_reply__free_unpacked(reply, NULL);
    }
    if (err == TC_OK && all_warm && !round.incomplete)
        map_peer_synced(a, at(now_ns), told_ms_ago);
    perkle_sync_deinit(&round);
    tc_buf_deinit(&prefix);
    tc_buf_deinit(&packed);
    return err;
}

static void a_fresh_node_fills_itself_from_a_warm_peer(void **state) {
    (void)state;
    struct map a;
    struct map b;
    struct map c;
    uint64_t group_id;
    map_init(&a, RECORDS_MAX, at(0));
    map_init(&b, RECORDS_MAX, at(0));
    map_init(&c, RECORDS_MAX, at(0));
    struct tc_prng p = tc_prng(3);
    for (int i = 0; i < 2000; i++) {
        char start[16];
        char end[16];
        snprintf(start, sizeof start, "%05d", i * 10);
        snprintf(end, sizeof end, "%05d", i * 10 + 10);
        (void)push_partition(&a, (uint64_t)i + 1, 7 + tc_prng_below(&p, 2), start, end, 1, 1);
    }
    (void)push_table(&a, "orders", 7, 1, false);
    (void)push_table(&a, "gone", 70, 1, true);
    /* A cold peer fills the map but does not make it warm. */
    assert_int_equal(run_round(&b, &a, 1 * SECOND), TC_OK);
    assert_false(map_warm(&b, 1 * SECOND));
    assert_int_equal(look_up(&b, "orders", 0, NULL, false, 1 * SECOND, &group_id), TC_OK);
    assert_int_equal(run_round(&b, &a, 2 * SECOND), TC_OK);
    assert_true(map_warm(&b, 2 * SECOND));
    struct perkle_part x;
    struct perkle_part y;
    perkle_part(&a.tree, TC_SLICE_EMPTY, &x);
    perkle_part(&b.tree, TC_SLICE_EMPTY, &y);
    assert_true(x.count == 2002 && y.count == 2002);
    assert_true(x.hash.lo == y.hash.lo && x.hash.hi == y.hash.hi);
    /* Syncing from a cold, empty node removes nothing from a warm one. */
    assert_int_equal(run_round(&a, &c, 9 * SECOND), TC_OK);
    assert_true(perkle_count(&a.tree) == 2002);
    map_deinit(&a);
    map_deinit(&b);
    map_deinit(&c);
}

static void a_removal_with_a_key_removes_only_its_own_group(void **state) {
    (void)state;
    struct map m;
    uint64_t group_id, removed_id = 2;
    Tercet__Pb__Partition removed = TERCET__PB__PARTITION__INIT, *list = &removed;
    Tercet__Pb__PushRequest push = TERCET__PB__PUSH_REQUEST__INIT;
    struct map_counts counts = {0};
    removed.table_id = 7;
    removed.start = bytes("m");
    push.removed = &list;
    push.removed_group_ids = &removed_id;
    push.n_removed = push.n_removed_group_ids = 1;
    map_init(&m, RECORDS_MAX, at(0));
    (void)push_partition(&m, 1, 7, "", "m", 1, 1);
    (void)push_partition(&m, 2, 7, "m", "", 1, 1);
    assert_int_equal(map_push(&m, &push, NOW_MS, &counts), TC_OK);
    assert_int_equal(look_up(&m, NULL, 7, "x", false, 0, &group_id), TC_EUNAVAILABLE);
    assert_int_equal(look_up(&m, NULL, 7, "a", false, 0, &group_id), TC_OK);
    (void)push_partition(&m, 3, 7, "m", "", 2, 1); /* a successor with the same start */
    assert_int_equal(map_push(&m, &push, NOW_MS, &counts), TC_OK);
    assert_int_equal(look_up(&m, NULL, 7, "x", false, 0, &group_id), TC_OK);
    assert_int_equal(group_id, 3);
    assert_int_equal(counts.taken, 1);
    map_deinit(&m);
}

/* ---- nodes without updates from storage */

#define ALONE (MAP_ISOLATION_MS * UINT64_C(1000000))
#define LOST  ((MAP_TOMBSTONE_MS + 60 * 1000) * UINT64_C(1000000)) /* tombstones have expired */

/* Create two identical nodes with one partition, both warm from second 3. */
static void two_nodes(struct map *a, struct map *b) {
    map_init(a, RECORDS_MAX, at(0));
    map_init(b, RECORDS_MAX, at(0));
    (void)push_partition(a, 1, 7, "", "", 2, 5);
    map_reported(a, at(0));
    assert_int_equal(run_round(b, a, 3 * SECOND), TC_OK);
    assert_int_equal(run_round(a, b, 3 * SECOND), TC_OK);
    assert_true(map_warm(a, 3 * SECOND) && map_warm(b, 3 * SECOND));
}

/* One node was disconnected while the partition was removed and its tombstone expired. */
static void an_isolated_node_does_not_resurrect_records(void **state) {
    (void)state;
    struct map a, b;
    uint64_t group_id;
    two_nodes(&a, &b);
    push_removed(&a, 1);
    (void)push_partition(&a, 2, 8, "", "", 1, 1);
    assert_int_equal(perkle_purge(&a.tree, at(LOST).ms, 10), 1);
    map_reported(&a, at(LOST));
    /* The disconnected node keeps its map until MAP_ISOLATION_MS, and no longer. */
    assert_false(map_reset_if_isolated(&b, at(ALONE - 1)));
    assert_int_equal(look_up(&b, NULL, 7, "k", false, ALONE - 1, &group_id), TC_OK);
    assert_true(map_reset_if_isolated(&b, at(ALONE)));
    assert_int_equal(look_up(&b, NULL, 7, "k", false, ALONE, &group_id), TC_EUNAVAILABLE);
    assert_false(map_reset_if_isolated(&b, at(ALONE + SECOND)));
    /* The nodes reconnect. */
    assert_false(map_reset_if_isolated(&a, at(LOST)));
    assert_int_equal(run_round(&a, &b, LOST), TC_OK);
    assert_int_equal(run_round(&b, &a, LOST), TC_OK);
    assert_int_equal(look_up(&a, NULL, 7, "k", false, LOST, &group_id), TC_ENOTFOUND);
    assert_int_equal(look_up(&b, NULL, 7, "k", false, LOST, &group_id), TC_ENOTFOUND);
    assert_int_equal(look_up(&b, NULL, 8, "k", false, LOST, &group_id), TC_OK);
    map_deinit(&a);
    map_deinit(&b);
}

/* The nodes keep syncing with each other, but neither gets updates from storage. */
static void nodes_cut_off_together_drop_their_maps(void **state) {
    (void)state;
    struct map a, b;
    bool dropped[2] = {false, false};
    two_nodes(&a, &b);
    for (uint64_t now = 4 * SECOND; now < LOST; now += SECOND) {
        dropped[0] |= map_reset_if_isolated(&a, at(now));
        dropped[1] |= map_reset_if_isolated(&b, at(now));
        assert_int_equal(run_round(&a, &b, now), TC_OK);
        assert_int_equal(run_round(&b, &a, now), TC_OK);
        assert_true(now >= ALONE || (!dropped[0] && !dropped[1]));
    }
    assert_true(dropped[0] && dropped[1]);
    assert_int_equal(perkle_count(&a.tree) + perkle_count(&b.tree), 0);
    map_deinit(&a);
    map_deinit(&b);
}

/* Storage updates only one node, which keeps the other one current. */
static void updates_to_one_node_keep_both_maps(void **state) {
    (void)state;
    struct map a, b;
    two_nodes(&a, &b);
    for (uint64_t now = 4 * SECOND; now < 2 * LOST; now += 3 * SECOND) {
        map_reported(&a, at(now));
        assert_int_equal(run_round(&b, &a, now + SECOND), TC_OK);
        assert_false(map_reset_if_isolated(&a, at(now + SECOND)));
        assert_false(map_reset_if_isolated(&b, at(now + SECOND)));
        assert_int_equal(map_reported_ms_ago(&b, at(now + SECOND)), 1000);
    }
    assert_int_equal(perkle_count(&b.tree), 1);
    map_deinit(&a);
    map_deinit(&b);
}

/* The machine was suspended, so its monotonic clock stopped. */
static void suspended_time_counts_as_isolation(void **state) {
    (void)state;
    struct map a, b;
    two_nodes(&a, &b);
    struct map_time woken = {.ns = 5 * SECOND, .ms = NOW_MS + MAP_ISOLATION_MS};
    assert_true(map_reset_if_isolated(&a, woken));
    /* If only the wall clock goes back, the monotonic clock decides. */
    struct map_time back = {.ns = ALONE, .ms = 1};
    assert_true(map_reset_if_isolated(&b, back));
    map_deinit(&a);
    map_deinit(&b);
}

static void records_that_contradict_their_key_are_refused(void **state) {
    (void)state;
    struct map m;
    map_init(&m, RECORDS_MAX, at(0));
    uint8_t packed[128];
    Tercet__Pb__TableRecord t = TERCET__PB__TABLE_RECORD__INIT;
    t.name = (char *)(uintptr_t)"orders";
    t.version = 4;
    const size_t len = tercet__pb__table_record__pack(&t, packed);
    static const struct {
        const char *key;
        uint64_t version;
        uint64_t dead;
        tc_err err;
    } cases[] = {{"t/orders", 4, 0, TC_OK},       {"t/other", 4, 0, TC_ECORRUPT},
                 {"t/orders", 5, 0, TC_ECORRUPT}, {"p/orders", 4, 0, TC_ECORRUPT},
                 {"x", 4, 0, TC_ECORRUPT},        {"t/orders", 9, 5, TC_ECORRUPT}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        Tercet__Pb__SyncRecord r = TERCET__PB__SYNC_RECORD__INIT;
        r.key = bytes(cases[i].key);
        r.version = cases[i].version;
        r.dead_until_ms = cases[i].dead;
        r.value = (ProtobufCBinaryData){.len = len, .data = packed};
        Tercet__Pb__SyncRecord *list[] = {&r};
        Tercet__Pb__SyncReply reply = TERCET__PB__SYNC_REPLY__INIT;
        reply.hash_lo = 1 + i;
        reply.n_records = 1;
        reply.records = list;
        struct perkle_sync round = {0};
        struct tc_buf prefix = {0};
        struct map_peer_state peer_state;
        perkle_sync_start(&round, &m.tree);
        assert_true(perkle_sync_next(&round, &prefix));
        assert_int_equal(map_merge_sync(&round, tc_buf_slice(&prefix), &reply, NOW_MS, &peer_state),
                         cases[i].err);
        assert_true(perkle_sync_done(&round));
        perkle_sync_deinit(&round);
        tc_buf_deinit(&prefix);
    }
    assert_true(perkle_count(&m.tree) == 1);
    map_deinit(&m);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_empty_map_never_reports_not_found),
        cmocka_unit_test(partitions_are_found_by_floor),
        cmocka_unit_test(a_record_is_written_once),
        cmocka_unit_test(the_newer_push_wins),
        cmocka_unit_test(removals_win_and_expire),
        cmocka_unit_test(a_fresh_node_fills_itself_from_a_warm_peer),
        cmocka_unit_test(a_removal_with_a_key_removes_only_its_own_group),
        cmocka_unit_test(an_isolated_node_does_not_resurrect_records),
        cmocka_unit_test(nodes_cut_off_together_drop_their_maps),
        cmocka_unit_test(updates_to_one_node_keep_both_maps),
        cmocka_unit_test(suspended_time_counts_as_isolation),
        cmocka_unit_test(records_that_contradict_their_key_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
