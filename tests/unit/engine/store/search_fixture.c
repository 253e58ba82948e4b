#include "search_fixture.h"

#include "index_fixture.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "engine/store/node/readers.h"
#include "proto/checksum.h"

#include <limits.h>
#include <stdio.h>

enum {
    BATCH_ROWS = 32,
    KEY_BYTES = 9,
    CHECKPOINT_MS = 600, /* enough for all pages to become clean */
};

/* ---- rows */

static struct tc_slice make_key(int row, uint8_t ret_key[KEY_BYTES]) {
    const int hash = row * 0x10000 / SEARCH_ROWS;
    memset(ret_key, ITEM_S, KEY_BYTES);
    ret_key[0] = (uint8_t)(hash >> 8);
    ret_key[1] = (uint8_t)hash;
    return tc_slice(ret_key, KEY_BYTES);
}

static void append_item(struct tc_buf *out, int value, bool has_vector) {
    const float vector[] = {(float)value, 1};
    char text[16];
    snprintf(text, sizeof text, "%d", value);
    tc_buf_append_u8(out, has_vector ? 2 : 1);
    tc_buf_append_lenbytes(out, TC_SLICE_LIT("n"));
    assert_int_equal(item_put_number(out, tc_slice_str(text)), TC_OK);
    if (!has_vector)
        return;
    tc_buf_append_lenbytes(out, TC_SLICE_LIT("v"));
    item_put_binary(out, tc_slice(vector, sizeof vector));
}

void search_write(struct search_fixture *f, int first, int count, int first_value) {
    struct cluster *c = f->cluster;
    Tercet__Pb__IndexRequest req = TERCET__PB__INDEX_REQUEST__INIT;
    Tercet__Pb__IndexRow rows[BATCH_ROWS], *pointers[BATCH_ROWS];
    struct tc_buf items[BATCH_ROWS] = {0};
    uint8_t keys[BATCH_ROWS][KEY_BYTES];
    const uint64_t id[2] = {++c->next_id, 1};
    TC_ASSERT(count <= BATCH_ROWS);
    for (int i = 0; i < count; i++) {
        f->values[first + i] = first_value + i;
        if (first_value + i != SEARCH_DELETED)
            append_item(&items[i], first_value + i, /* has_vector= */ true);
        tercet__pb__index_row__init(&rows[i]);
        rows[i].key = proto_bytes(make_key(first + i, keys[i]));
        rows[i].item = proto_bytes(tc_buf_slice(&items[i]));
        rows[i].version = tc_clock_wall(&c->clock.clock).unix_ns;
        pointers[i] = &rows[i];
    }
    req.group_id = GID;
    req.request_id = proto_bytes(tc_slice(id, sizeof id));
    req.rows = pointers;
    req.n_rows = (size_t)count;
    struct store *leader = c->nodes[index_leader(c, GID)].store;
    store_index_request(leader, ++c->next_token, &req);
    assert_int_equal(cluster_wait(c, c->next_token)->err, TC_OK);
    const uint64_t index = store__find(leader, GID)->data.applied.index;
    const struct replica *r = store__find(f->node->store, GID);
    for (int i = 0; i < PATIENCE && !f->node->cut && r->data.applied.index < index; i++)
        cluster_run(c, 1);
    for (int i = 0; i < count; i++)
        tc_buf_deinit(&items[i]);
}

int search_rank(ProtobufCBinaryData key) {
    uint8_t bytes[KEY_BYTES];
    int row = 0;
    while (row < SEARCH_ROWS && tc_slice_cmp(make_key(row, bytes), proto_slice(key)) < 0)
        row++;
    return row;
}

/* ---- the cluster */

static void install_schema(struct cluster *c) {
    const struct index_schema s = {
        .version = 1,
        .kind = INDEX_GLOBAL,
        .hash = {TC_SLICE_LIT("pk"), ITEM_S},
        .defs = {{.id = 1,
                  .global = true,
                  .table_id = c->table_id,
                  .projection = INDEX_ALL,
                  .vector = {TC_SLICE_LIT("v"), 2, INDEX_DOT_PRODUCT, .filter_count = 1}}},
        .def_count = 1,
        .filters = {{TC_SLICE_LIT("n"), ITEM_N}},
        .filter_count = 1};
    uint64_t version = 0;
    for (int i = 0; i < PATIENCE && version == 0; i++) {
        (void)index_set_schema(c, index_leader(c, GID), GID, &s, &version);
        cluster_run(c, STEP_MS);
    }
    assert_int_equal(version, 1);
}

void search_reset_request(struct search_fixture *f) {
    static const float query[] = {1, 0};
    tercet__pb__range_request__init(&f->req);
    tercet__pb__vector_search__init(&f->search);
    f->search.vector = proto_bytes(tc_slice(query, sizeof query));
    f->req.group_id = GID;
    f->req.limit = SEARCH_LIMIT;
    f->req.search = &f->search;
}

int search_setup(void **state) {
    static struct search_fixture f;
    struct store_options options = index_options();
    options.readers = 4;
    options.cache_bytes = 1;
    options.slice_bytes = 1;
    index_setup_with(state, &options);
    struct cluster *c = *state;
    install_schema(c);
    c->table_id++;
    cluster_create_group_as(c, SEARCH_TABLE_GID);
    (void)index_leader(c, SEARCH_TABLE_GID);
    f = (struct search_fixture){c, .node = &c->nodes[(index_leader(c, GID) + 1) % NODES]};
    search_reset_request(&f);
    for (int i = 0; i < SEARCH_ROWS; i += BATCH_ROWS)
        search_write(&f, i, BATCH_ROWS, i + 1);
    cluster_run(c, CHECKPOINT_MS);
    *state = &f;
    return 0;
}

int search_teardown(void **state) {
    struct search_fixture *f = *state;
    assert_int_equal(f->node->store->serve.search_bytes, 0);
    tercet__pb__range_reply__free_unpacked(f->reply, NULL);
    return index_teardown(state);
}

/* ---- searches */

uint64_t search_send(struct search_fixture *f) {
    store_range_request(f->node->store, ++f->cluster->next_token, &f->req);
    return f->cluster->next_token;
}

static struct store_turn *take_turn(struct store *s) {
    struct tc_list *queue = &store__tenant(store__find(s, GID))->account.queues[TURNS_CONTINUED];
    while (tc_list_empty(queue)) {
        assert_false(tc_list_empty(&s->request.parked));
        store_end_round(s);
        if (!tc_list_empty(queue))
            break;
        for (struct store_job *j; (j = store_read_take(s)) != NULL; store_job_done(s, j))
            store_job_run(j);
        store__readers_resume(s);
    }
    return TC_CONTAINER(turns_take(queue), struct store_turn, entry);
}

struct store_turn *search_suspend(struct search_fixture *f, int pauses) {
    struct store_turn *turn = take_turn(f->node->store);
    while (--pauses > 0) {
        struct replica *r = turn->r;
        store__work_begin(r);
        turn->run(turn);
        store__work_end(r);
        turn = take_turn(f->node->store);
    }
    return turn;
}

tc_err search_wait(struct search_fixture *f, uint64_t token) {
    const struct reply *r = cluster_wait(f->cluster, token);
    if (r->err != TC_OK)
        return r->err;
    tercet__pb__range_reply__free_unpacked(f->reply, NULL);
    f->reply =
        proto_checksum_unpack(&tercet__pb__range_reply__descriptor, tc_buf_slice(&r->payload));
    assert_non_null(f->reply);
    return TC_OK;
}

/* Return the greatest value below `bound`, or SEARCH_DELETED. */
static int next_value(const struct search_fixture *f, int from, int to, int bound) {
    int best = SEARCH_DELETED;
    for (int row = from; row < to; row++)
        if (f->values[row] > best && f->values[row] < bound)
            best = f->values[row];
    return best;
}

void search_assert_best(const struct search_fixture *f, int from, int to) {
    size_t count = 0;
    int value = INT_MAX;
    while (count < f->req.limit && (value = next_value(f, from, to, value)) != SEARCH_DELETED) {
        struct tc_buf item = {0};
        assert_true(count < f->reply->n_hits);
        const Tercet__Pb__SearchHit *hit = f->reply->hits[count++];
        append_item(&item, value, /* has_vector= */ false);
        assert_int_equal(f->values[search_rank(hit->key)], value);
        assert_true(hit->distance == -value);
        assert_true(tc_slice_eq(proto_slice(hit->item), tc_buf_slice(&item)));
        tc_buf_deinit(&item);
    }
    assert_int_equal(f->reply->n_hits, count);
}

void search_check(struct search_fixture *f, int from, int to) {
    assert_int_equal(search_wait(f, search_send(f)), TC_OK);
    assert_false(f->reply->more);
    search_assert_best(f, from, to);
}
