/* Rows of a global index. The index keeps the newest version of each row and drops old tombstones.
 * The table resends rows until they are acknowledged, and limits the number of pending rows. */
#include "index_fixture.h"

#include "core/index/index_aux.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/index/expire.h"
#include "engine/store/index/outbox.h"
#include "engine/store/index/rows.h"
#include "engine/store/replica/schema.h"
#include "engine/store/request/admit.h"
#include "engine/store/store_private.h"
#include "proto/bytes.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    INDEX_GID = 8,
    TOMBSTONE_MS = 3000,
};

/* ---- the index's group */

static void create_index(struct cluster *c) {
    struct index_schema s = index_schema_at(1);
    uint64_t version = 0;
    s.kind = INDEX_GLOBAL;
    s.ttl = TC_SLICE_EMPTY;
    cluster_create_group_as(c, INDEX_GID);
    for (int i = 0; i < PATIENCE && version == 0; i++) {
        for (int n = 0; n < NODES && version == 0; n++)
            (void)index_set_schema(c, n, INDEX_GID, &s, &version);
        cluster_run(c, STEP_MS);
    }
    assert_int_equal(version, 1);
}

/* Build an index row. Letter 0 makes it a deletion. */
static Tercet__Pb__IndexRow row_of(char *key, struct tc_buf *item, char letter, uint64_t version) {
    Tercet__Pb__IndexRow row = TERCET__PB__INDEX_ROW__INIT;
    char json[80];
    snprintf(json, sizeof json, "{\"pk\":{\"S\":\"%c\"}}", letter ? letter : '-');
    if (letter)
        tc_buf_append_slice(item, index_item_of(json));
    row.key = (ProtobufCBinaryData){.len = strlen(key), .data = (uint8_t *)key};
    row.item = proto_bytes(tc_buf_slice(item));
    row.version = version;
    return row;
}

static uint64_t send_rows(struct cluster *c, Tercet__Pb__IndexRow **rows, size_t count) {
    Tercet__Pb__IndexRequest req = TERCET__PB__INDEX_REQUEST__INIT;
    uint64_t id[2] = {++c->next_id, 0x0b0};
    req.group_id = INDEX_GID;
    req.request_id = (ProtobufCBinaryData){.len = sizeof id, .data = (uint8_t *)id};
    req.rows = rows;
    req.n_rows = count;
    uint64_t token = ++c->next_token;
    int leader = index_leader(c, INDEX_GID);
    store_index_request(c->nodes[leader].store, token, &req);
    cluster_drain(c, &c->nodes[leader]);
    return token;
}

static uint64_t send_row(struct cluster *c, char letter, uint64_t version) {
    char key[] = "hash-key\x01name";
    struct tc_buf item = {0};
    Tercet__Pb__IndexRow row = row_of(key, &item, letter, version), *rows[] = {&row};
    uint64_t token = send_rows(c, rows, 1);
    tc_buf_deinit(&item);
    return token;
}

static tc_err write_row(struct cluster *c, char letter, uint64_t version) {
    return cluster_wait(c, send_row(c, letter, version))->err;
}

/* Return the letter stored in the index: '-' for a tombstone, or 0 if there is no row. */
static char stored_letter(struct cluster *c) {
    const struct replica *r = store__find(c->nodes[index_leader(c, INDEX_GID)].store, INDEX_GID);
    struct tc_slice value;
    struct item_value pk;
    if (lsm_get(r->tree, TC_SLICE_LIT("hash-key\x01name"), &value) != TC_OK)
        return 0;
    if (index_version_is_tombstone(value))
        return '-';
    assert_true(item_get(value, TC_SLICE_LIT("pk"), &pk));
    return (char)pk.body.data[0];
}

static void the_newest_row_wins(void **state) {
    struct cluster *c = *state;
    create_index(c);
    assert_int_equal(write_row(c, 'b', 20), TC_OK);
    assert_int_equal(write_row(c, 'a', 10), TC_OK);
    assert_int_equal(stored_letter(c), 'b');
    assert_int_equal(write_row(c, 'x', 20), TC_OK); /* an equal version is ignored */
    assert_int_equal(stored_letter(c), 'b');
    assert_int_equal(write_row(c, 0, 30), TC_OK);
    assert_int_equal(stored_letter(c), '-');
    assert_int_equal(write_row(c, 'b', 29), TC_OK);
    assert_int_equal(stored_letter(c), '-');
    assert_int_equal(write_row(c, 'c', 31), TC_OK);
    assert_int_equal(stored_letter(c), 'c');
}

/* Only the store may set the version attribute, so a peer's row must not contain it. */
static void a_row_with_a_version_attribute_is_rejected(void **state) {
    struct cluster *c = *state;
    char key[] = "hash-key\x01name";
    struct tc_buf item = {0}, versioned = {0};
    create_index(c);
    Tercet__Pb__IndexRow row = row_of(key, &item, 'a', 10), *rows[] = {&row};
    index_version_put(tc_buf_slice(&item), 7, &versioned);
    row.item = proto_bytes(tc_buf_slice(&versioned));
    assert_int_equal(cluster_wait(c, send_rows(c, rows, 1))->err, TC_EINVAL);
    assert_int_equal(stored_letter(c), 0);
    tc_buf_deinit(&item);
    tc_buf_deinit(&versioned);
}

/* A duplicate is not acknowledged until the original is committed, because the original could still
 * be lost. */
static void a_duplicate_row_waits_for_the_original(void **state) {
    struct cluster *c = *state;
    create_index(c);
    uint64_t first = send_row(c, 'a', 10), second = send_row(c, 'a', 10);
    assert_null(cluster_peek(c, first));
    assert_null(cluster_peek(c, second));
    assert_int_equal(cluster_wait(c, first)->err, TC_OK);
    assert_int_equal(cluster_wait(c, second)->err, TC_OK);
}

static void invalid_rows_are_rejected(void **state) {
    struct cluster *c = *state;
    char a[] = "hash-key\x01"
               "a",
         b[] = "hash-key\x01"
               "b",
         short_key[] = "short",
         aux[] = "hash-key\x12"
                 "a";
    struct tc_buf none = {0}, item = {0};
    create_index(c);
    Tercet__Pb__IndexRow x = row_of(a, &item, 'a', 1), y = row_of(b, &none, 0, 1);
    Tercet__Pb__IndexRow *rows[STORE_INDEX_ROWS_MAX + 1] = {&y, &x};
    assert_int_equal(cluster_wait(c, send_rows(c, rows, 2))->err, TC_EINVAL); /* not in order */
    rows[0] = rows[1] = &x;
    assert_int_equal(cluster_wait(c, send_rows(c, rows, 2))->err, TC_EINVAL); /* duplicate key */
    assert_int_equal(cluster_wait(c, send_rows(c, rows, 0))->err, TC_EINVAL);
    Tercet__Pb__IndexRow bad = row_of(short_key, &none, 0, 1);
    rows[0] = &bad;
    assert_int_equal(cluster_wait(c, send_rows(c, rows, 1))->err, TC_EINVAL);
    bad = row_of(aux, &none, 0, 1);
    assert_int_equal(cluster_wait(c, send_rows(c, rows, 1))->err, TC_EINVAL);
    bad = row_of(a, &none, 0, 0); /* no version */
    assert_int_equal(cluster_wait(c, send_rows(c, rows, 1))->err, TC_EINVAL);
    char keys[STORE_INDEX_ROWS_MAX + 1][24];
    Tercet__Pb__IndexRow many[STORE_INDEX_ROWS_MAX + 1];
    for (int i = 0; i <= STORE_INDEX_ROWS_MAX; i++) {
        snprintf(keys[i], sizeof keys[i], "hash-key\x01%03d", i);
        many[i] = row_of(keys[i], &none, 0, 7);
        rows[i] = &many[i];
    }
    assert_int_equal(cluster_wait(c, send_rows(c, rows, STORE_INDEX_ROWS_MAX + 1))->err, TC_EINVAL);
    assert_int_equal(cluster_wait(c, send_rows(c, rows, STORE_INDEX_ROWS_MAX))->err, TC_OK);
    tc_buf_deinit(&item);
}

static void old_tombstones_are_dropped(void **state) {
    struct cluster *c = *state;
    create_index(c);
    assert_int_equal(write_row(c, 0, 10), TC_OK);
    assert_int_equal(write_row(c, 'a', 20),
                     TC_OK); /* makes the expiry row of the tombstone obsolete */
    cluster_run(c, 3 * TOMBSTONE_MS);
    assert_int_equal(stored_letter(c), 'a');
    assert_int_equal(write_row(c, 0, 30), TC_OK);
    cluster_run(c, TOMBSTONE_MS / 2);
    assert_int_equal(stored_letter(c), '-');
    cluster_run(c, 3 * TOMBSTONE_MS);
    assert_int_equal(stored_letter(c), 0);
    const struct replica *r = store__find(c->nodes[0].store, INDEX_GID);
    assert_int_equal(r->data.aux.count, 0);
}

static uint64_t send_deletions(struct cluster *c, int first) {
    char keys[STORE_INDEX_ROWS_MAX][24];
    Tercet__Pb__IndexRow rows[STORE_INDEX_ROWS_MAX], *list[STORE_INDEX_ROWS_MAX];
    struct tc_buf none = {0};
    for (int i = 0; i < STORE_INDEX_ROWS_MAX; i++) {
        snprintf(keys[i], sizeof keys[i], "hash-key\x01%06d", first + i);
        rows[i] = row_of(keys[i], &none, 0, 7);
        list[i] = &rows[i];
    }
    return send_rows(c, list, STORE_INDEX_ROWS_MAX);
}

static void tombstones_are_dropped_as_fast_as_they_are_created(void **state) {
    enum {
        PER_S = 1000 * STORE_INDEX_ROWS_MAX,
        TOTAL = 4 * PER_S,
    };
    struct cluster *c = *state;
    create_index(c);
    struct replica *r = store__find(c->nodes[index_leader(c, INDEX_GID)].store, INDEX_GID);
    r->store->options.tombstone_ms = 100;
    for (int sent = 0; sent < TOTAL; sent += STORE_INDEX_ROWS_MAX) {
        (void)send_deletions(c, sent);
        cluster_run(c, 1);
        assert_in_range(r->data.aux.count / 2, 0, 2 * PER_S); /* each has an expiry row */
    }
    cluster_run(c, STEP_MS);
    assert_int_equal(r->store->counters.index_rows_taken, TOTAL);
    assert_in_range(r->data.applied.index, 0, 2 * TOTAL / STORE_INDEX_ROWS_MAX);
}

static void a_throttled_index_drops_its_tombstones(void **state) {
    struct cluster *c = *state;
    create_index(c);
    struct replica *r = store__find(c->nodes[index_leader(c, INDEX_GID)].store, INDEX_GID);
    r->store->options.write_units = 1000;
    store__admit_init(r);
    assert_int_equal(write_row(c, 0, 10), TC_OK);
    cluster_run(c, 1000);
    assert_int_equal(cluster_wait(c, send_deletions(c, 0))->err, TC_OK); /* advances the time */
    for (int ms = 0; ms < 3 * TOMBSTONE_MS; ms++) {
        store__admit_charge_write(r, 1 << 30);
        cluster_run(c, 1);
    }
    assert_int_equal(write_row(c, 'a', 20), TC_ETHROTTLED);
    assert_int_equal(stored_letter(c), 0);
}

static void tombstones_age_across_terms_and_schema_changes(void **state) {
    struct cluster *c = *state;
    create_index(c);
    assert_int_equal(write_row(c, 0, 10), TC_OK);
    for (int i = 0; i < 8; i++) {
        const int leader = index_leader(c, INDEX_GID), next = (leader + 1) % NODES;
        struct replica *r = store__find(c->nodes[leader].store, INDEX_GID);
        struct paxos_event ev = {.type = PAXOS_EV_RESIGN, .resign.target = (uint32_t)next + 1};
        store__schema_load(r);
        (void)store__group_step(r, &ev);
        cluster_run(c, TOMBSTONE_MS / 2);
        assert_int_equal(index_leader(c, INDEX_GID), next);
        if (i > 0)
            continue;
        assert_int_equal(stored_letter(c), '-');
        char key[] = "hash-key\x01other"; /* advances the group's time */
        struct tc_buf none = {0};
        Tercet__Pb__IndexRow row = row_of(key, &none, 0, 11), *rows[] = {&row};
        assert_int_equal(cluster_wait(c, send_rows(c, rows, 1))->err, TC_OK);
    }
    assert_int_equal(stored_letter(c), 0);
}

/* The leader marks its hybrid time before the first write. No tombstone precedes that mark, so none
 * may be dropped. */
static void a_mark_before_the_first_write_drops_nothing(void **state) {
    struct cluster *c = *state;
    create_index(c);
    cluster_run(c, TOMBSTONE_MS - 500);
    assert_int_equal(write_row(c, 0, 10), TC_OK);
    cluster_run(c, 1500); /* the mark is old enough, but the tombstone is not */
    assert_int_equal(stored_letter(c), '-');
    assert_int_equal(write_row(c, 'b', 9), TC_OK); /* older than the tombstone */
    assert_int_equal(stored_letter(c), '-');
}

/* The table's groups adopt the index's time, and a restore omits writes with a later time. */
static void a_mark_does_not_increase_a_small_lead_over_the_clock(void **state) {
    struct cluster *c = *state;
    create_index(c);
    struct replica *r = store__find(c->nodes[index_leader(c, INDEX_GID)].store, INDEX_GID);
    for (int ms = 0; ms < 3 * TOMBSTONE_MS; ms += STEP_MS) {
        const uint64_t ahead_ns =
            c->clock.now_ns + c->clock.wall_offset_ns + STORE_MS_NS * 3 * STEP_MS;
        store__hybrid_time_advance(r, ahead_ns);
        cluster_run(c, STEP_MS);
        assert_in_range(r->group.time.hlc_ns, ahead_ns, ahead_ns + STORE_MS_NS);
    }
}

/* ---- the table's group */

static struct {
    uint64_t rows;
    tc_err err;
    uint64_t tokens[64];
    size_t count;
} seen;

static void respond_to_rows(struct cluster *c, struct node *n, const struct store_effect *e) {
    (void)c;
    assert_int_equal(e->table_id, 55);
    Tercet__Pb__IndexRequest *m =
        tercet__pb__index_request__unpack(NULL, e->payload.len, e->payload.data);
    seen.rows += m->n_rows;
    tercet__pb__index_request__free_unpacked(m, NULL);
    cluster_refuse_rows(n, e, seen.err);
}

static uint64_t count_pending(struct cluster *c) {
    return store__find(c->nodes[index_leader(c, GID)].store, GID)->data.aux.outbox_count;
}

static void rows_are_resent_until_acknowledged(void **state) {
    struct cluster *c = *state;
    index_install_schema(c, 1);
    memset(&seen, 0, sizeof seen);
    seen.err = TC_ETHROTTLED;
    c->on_rows = respond_to_rows;
    index_put(c, GID, ITEM("a", "1", "5", ",\"g\":{\"S\":\"q\"}"));
    index_put(c, GID, ITEM("a", "1", "5", ",\"g\":{\"S\":\"r\"}"));
    cluster_run(c, 1000);
    assert_int_equal(count_pending(c), 1);
    assert_in_range(seen.rows, 2, 60); /* retries back off */
    struct store_outbox_counts counts;
    store_outbox_counts(c->nodes[index_leader(c, GID)].store, &counts);
    assert_int_equal(counts.rows, 1);
    assert_true(counts.age_ms > 0);
    seen.err = TC_OK;
    cluster_run(c, 5000);
    assert_int_equal(count_pending(c), 0);
    uint64_t rows = seen.rows;
    cluster_run(c, 2000);
    assert_int_equal(seen.rows, rows); /* acknowledged rows are not resent */
}

static void a_full_outbox_throttles_the_table(void **state) {
    struct cluster *c = *state;
    char json[120];
    index_install_schema(c, 1);
    memset(&seen, 0, sizeof seen);
    seen.err = TC_EUNAVAILABLE;
    c->on_rows = respond_to_rows;
    for (int i = 0; i < 100; i++) { /* options.outbox_rows_max */
        snprintf(json, sizeof json,
                 "{\"pk\":{\"S\":\"p%d\"},\"sk\":{\"S\":\"1\"},\"g\":{\"S\":\"q\"}}", i);
        index_put(c, GID, json);
    }
    uint64_t token =
        index_send(c, index_leader(c, GID), GID, TERCET__PB__ITEM_OP__ITEM_PUT,
                   "{\"pk\":{\"S\":\"px\"},\"sk\":{\"S\":\"1\"},\"g\":{\"S\":\"q\"}}", 4711);
    assert_int_equal(cluster_wait(c, token)->err, TC_ETHROTTLED);
    index_put(c, GID, "{\"pk\":{\"S\":\"py\"},\"sk\":{\"S\":\"1\"}}"); /* has no global index row */
    seen.err = TC_OK;
    cluster_run(c, 6000);
    assert_int_equal(count_pending(c), 0);

    index_put(c, GID, "{\"pk\":{\"S\":\"px\"},\"sk\":{\"S\":\"1\"},\"g\":{\"S\":\"q\"}}");
}

static struct index_backfill saved_progress(struct cluster *c) {
    const struct replica *r = store__find(c->nodes[index_leader(c, GID)].store, GID);
    struct tc_buf key = {0};
    struct tc_slice value;
    struct index_backfill b = {0};
    index_backfill_key(9, &key);
    if (lsm_get(r->tree, tc_buf_slice(&key), &value) == TC_OK)
        assert_int_equal(index_backfill_decode(value, &b), TC_OK);
    tc_buf_deinit(&key);
    return b;
}

/* Items that predate the index are backfilled, and a new leader resumes where the old one
 * stopped. */
static void existing_items_are_backfilled(void **state) {
    struct cluster *c = *state;
    char json[120];
    for (int i = 0; i < 40; i++) {
        snprintf(json, sizeof json,
                 "{\"pk\":{\"S\":\"p%d\"},\"sk\":{\"S\":\"1\"},\"g\":{\"S\":\"q\"}}", i);
        index_put(c, GID, json);
    }
    memset(&seen, 0, sizeof seen);
    seen.err = TC_ETHROTTLED;
    c->on_rows = respond_to_rows;
    index_install_schema(c, 1);
    cluster_run(c, 500);
    assert_true(seen.rows >= 40);
    cluster_stop(c, index_leader(c, GID), /* power_loss= */ false);
    seen.err = TC_OK;
    cluster_run(c, 6000);
    const struct index_backfill b = saved_progress(c);
    assert_true(b.done);
    assert_int_equal(b.items, 40);
    assert_int_equal(b.tag, 55);
}

/* A new leader reports the saved progress immediately, and the index then becomes ACTIVE. */
static void completion_is_saved_after_followers_have_had_time(void **state) {
    struct cluster *c = *state;
    index_put(c, GID, ITEM("a", "1", "1", ",\"g\":{\"S\":\"g\"}"));
    memset(&seen, 0, sizeof seen);
    c->on_rows = respond_to_rows;
    index_install_schema(c, 1);
    for (int i = 0; i < 100 && saved_progress(c).items == 0; i++)
        cluster_run(c, 50);
    cluster_run(c, 1000);
    assert_int_equal(saved_progress(c).items, 1);
    assert_false(saved_progress(c).done);
    cluster_stop(c, index_leader(c, GID), /* power_loss= */ false);
    cluster_run(c, 6000);
    assert_true(saved_progress(c).done);
    assert_int_equal(saved_progress(c).items, 1);
}

/* ---- a shortage of file descriptors */

static int setup_with_one_file(void **state) {
    struct store_options options = index_options();
    options.cache_bytes = 1;
    options.files_max = 1;
    index_setup_with(state, &options);
    return 0;
}

/* The index rejects all rows, so the leader keeps reading them. */
static void assert_survives_without_descriptors(struct cluster *c) {
    cluster_run(c, 2000);
    struct node *n = &c->nodes[index_leader(c, GID)];
    struct btree *other = NULL;
    struct btree_opts opts = {.pool = n->store->trees, .create = true};
    assert_int_equal(btree_open(n->env.fs, "d/other", &opts, &other), TC_OK); /* takes the file */
    btree_close(other);
    sim_fs_set_files_max(n->fs, 1);
    cluster_run(c, 3 * STORE_OUTBOX_WAIT_MAX_MS);
    sim_fs_set_files_max(n->fs, 0);
    uint64_t sent = n->store->counters.index_refused;
    assert_int_equal(n->store->counters.damage_found, 0);
    cluster_run(c, 3 * STORE_OUTBOX_WAIT_MAX_MS);
    assert_true(n->store->counters.index_refused > sent);
}

static void outbox_waits_for_a_descriptor(void **state) {
    index_install_schema(*state, 1);
    index_put(*state, GID, ITEM("a", "1", "1", ",\"g\":{\"S\":\"g\"}"));
    assert_survives_without_descriptors(*state);
}

static void backfill_waits_for_a_descriptor(void **state) {
    index_put(*state, GID, "{\"pk\":{\"S\":\"a\"},\"sk\":{\"S\":\"1\"},\"g\":{\"S\":\"g\"}}");
    index_install_schema(*state, 1);
    assert_survives_without_descriptors(*state);
}

int outbox_tests(void);

int outbox_tests(void) {
#define OUTBOX_TEST(name) cmocka_unit_test_setup_teardown(name, index_setup, index_teardown)
    const struct CMUnitTest tests[] = {
        OUTBOX_TEST(the_newest_row_wins),
        OUTBOX_TEST(a_row_with_a_version_attribute_is_rejected),
        OUTBOX_TEST(a_duplicate_row_waits_for_the_original),
        OUTBOX_TEST(invalid_rows_are_rejected),
        OUTBOX_TEST(old_tombstones_are_dropped),
        OUTBOX_TEST(tombstones_age_across_terms_and_schema_changes),
        OUTBOX_TEST(tombstones_are_dropped_as_fast_as_they_are_created),
        OUTBOX_TEST(a_throttled_index_drops_its_tombstones),
        OUTBOX_TEST(a_mark_does_not_increase_a_small_lead_over_the_clock),
        OUTBOX_TEST(a_mark_before_the_first_write_drops_nothing),
        OUTBOX_TEST(rows_are_resent_until_acknowledged),
        OUTBOX_TEST(a_full_outbox_throttles_the_table),
        OUTBOX_TEST(existing_items_are_backfilled),
        OUTBOX_TEST(completion_is_saved_after_followers_have_had_time),
        cmocka_unit_test_setup_teardown(outbox_waits_for_a_descriptor, setup_with_one_file,
                                        index_teardown),
        cmocka_unit_test_setup_teardown(backfill_waits_for_a_descriptor, setup_with_one_file,
                                        index_teardown),
    };
    return cmocka_run_group_tests_name("outbox", tests, NULL, NULL);
}
