#include "fixture.h"

#include "core/cluster/format_levels.h"

#include <stdlib.h>

struct tc_arena arena;
Tercet__Pb__GroupReply *reply;
uint64_t target, epoch;

/* ---- the cluster */

static int setup_with(struct store_options options) {
    options.readers = 4;
    options.runs_from_bytes = 64 << 10;
    cluster_init(&cluster, 32, &options);
    cluster.epoch = 0;
    cluster.format_level = FORMAT_LEVEL_GLOBAL_TABLES;
    cluster_report_directory(&cluster, 1);
    cluster_create_group(&cluster);
    (void)cluster_wait_leader(&cluster);
    cluster_run(&cluster, CHECKPOINT_MS);
    target = GID;
    epoch = 1;
    run_command(GLOBAL_FENCE, 0);
    return 0;
}

int warm_setup(void **state) {
    (void)state;
    return setup_with(index_options());
}

int cold_setup(void **state) {
    (void)state;
    struct store_options options = index_options();
    options.cache_bytes = 1;
    options.wal_cache_bytes = 0;
    return setup_with(options);
}

int rows_teardown(void **state) {
    (void)state;
    cluster_deinit(&cluster);
    tc_arena_deinit(&arena);
    return 0;
}

struct node *leading_node(void) {
    return &cluster.nodes[index_leader(&cluster, target)];
}

struct replica *leading_replica(void) {
    return store__find(leading_node()->store, target);
}

void restart_nodes(void) {
    for (int n = 0; n < NODES; n++) {
        cluster_stop(&cluster, n, /* power_loss= */ true);
        cluster_start(&cluster, n);
    }
    (void)leading_node();
    cluster_run(&cluster, CHECKPOINT_MS);
}

void split_in_half(void) {
    Tercet__Pb__SplitRequest req = TERCET__PB__SPLIT_REQUEST__INIT;
    struct store *s = leading_node()->store;
    struct tc_buf out = {0};
    req.key = proto_bytes(TC_SLICE_LIT("\x80"));
    req.group_id = GID;
    req.left_group_id = LEFT;
    req.right_group_id = RIGHT;
    for (int i = 0; i < PATIENCE && store__find(s, RIGHT) == NULL; i++) {
        TC_IGNORE(store_split(s, &req, &out));
        cluster_run(&cluster, STEP_MS);
    }
    tc_buf_deinit(&out);
    target = LEFT;
    (void)leading_node();
    cluster_run(&cluster, STEP_MS);
}

/* ---- requests */

Tercet__Pb__GroupRequest *new_request(void) {
    Tercet__Pb__GroupRequest *req = proto_arena_new(&arena, &tercet__pb__group_request__descriptor);
    req->group_id = target;
    req->epoch = epoch;
    return req;
}

uint64_t send_group(const Tercet__Pb__GroupRequest *req) {
    struct store *s = leading_node()->store;
    store_global_request(s, ++cluster.next_token, req);
    return cluster.next_token;
}

tc_err wait_group(uint64_t token) {
    const struct reply *r = cluster_wait(&cluster, token);
    reply =
        proto_arena_unpack(&arena, &tercet__pb__group_reply__descriptor, tc_buf_slice(&r->payload));
    assert_non_null(reply);
    if (r->err == TC_OK)
        assert_true(reply->position != NULL && reply->row.len > 0);
    return r->err;
}

tc_err call_group(const Tercet__Pb__GroupRequest *req) {
    return wait_group(send_group(req));
}

struct global_group replied_row(void) {
    struct global_group row;
    assert_int_equal(global_group_decode(proto_slice(reply->row), &row), TC_OK);
    return row;
}

Tercet__Pb__GroupRequest *command_of(enum global_command_kind kind, uint64_t floor_ns) {
    Tercet__Pb__GroupRequest *req = new_request();
    req->control = proto_arena_new(&arena, &tercet__pb__group_control__descriptor);
    req->control->command = kind;
    req->control->member = SELF;
    req->control->floor_ns = floor_ns;
    return req;
}

void run_command(enum global_command_kind kind, uint64_t floor_ns) {
    assert_int_equal(call_group(command_of(kind, floor_ns)), TC_OK);
}

/* ---- rows */

ProtobufCBinaryData key_of(int key) {
    struct tc_buf bytes = {0};
    cluster_make_key(&bytes, key);
    const struct tc_slice copy = tc_arena_dup(&arena, tc_buf_slice(&bytes));
    tc_buf_deinit(&bytes);
    return proto_bytes(copy);
}

const char *value_of_length(size_t len) {
    return memset(tc_arena_calloc(&arena, len + 1, 1), 'x', len);
}

Tercet__Pb__GlobalRow *row_of_item(struct tc_slice key, struct tc_slice item, uint64_t time_ns) {
    Tercet__Pb__GlobalRow *row = proto_arena_new(&arena, &tercet__pb__global_row__descriptor);
    row->key = proto_bytes(tc_arena_dup(&arena, key));
    row->item = proto_bytes(tc_arena_dup(&arena, item));
    row->time_ns = time_ns;
    row->member = PEER;
    return row;
}

Tercet__Pb__GlobalRow *row_of(int key, const char *value, uint64_t time_ns) {
    struct tc_buf item = {0};
    if (value)
        cluster_make_item(&item, key, value);
    Tercet__Pb__GlobalRow *row =
        row_of_item(proto_slice(key_of(key)), tc_buf_slice(&item), time_ns);
    tc_buf_deinit(&item);
    return row;
}

Tercet__Pb__GlobalRow *row_of_json(const char *json, uint64_t time_ns) {
    const struct tc_slice item = index_item_of(json);
    return row_of_item(index_key_of(item), item, time_ns);
}

static int by_key(const void *a, const void *b) {
    const Tercet__Pb__GlobalRow *const *x = a, *const *y = b;
    return tc_slice_cmp(proto_slice((*x)->key), proto_slice((*y)->key));
}

Tercet__Pb__GroupRequest *apply_of(Tercet__Pb__GlobalRow **rows, size_t count) {
    Tercet__Pb__GroupRequest *req = new_request();
    qsort((void *)rows, count, sizeof(void *), by_key);
    req->key = rows[0]->key;
    req->apply = proto_arena_new(&arena, &tercet__pb__group_apply__descriptor);
    req->apply->rows = proto_arena_grow(&arena, rows, count, sizeof(void *));
    req->apply->n_rows = count;
    return req;
}

Tercet__Pb__GroupRequest *apply_of_one(int key, const char *value, uint64_t time_ns) {
    Tercet__Pb__GlobalRow *row = row_of(key, value, time_ns);
    return apply_of(&row, 1);
}

size_t apply_fully(Tercet__Pb__GroupRequest *req) {
    size_t requests = 0;
    for (; req->apply->n_rows > 0; requests++) {
        assert_int_equal(call_group(req), TC_OK);
        assert_true(reply->n_deferred < req->apply->n_rows);
        for (size_t i = 0; i < reply->n_deferred; i++)
            req->apply->rows[i] = req->apply->rows[reply->deferred[i]];
        req->apply->n_rows = reply->n_deferred;
    }
    return requests;
}

size_t apply_keys(int first, int count, const char *value, uint64_t time_ns) {
    Tercet__Pb__GlobalRow **rows = tc_arena_calloc(&arena, (size_t)count, sizeof(void *));
    for (int i = 0; i < count; i++)
        rows[i] = row_of(first + i, value, time_ns);
    return apply_fully(apply_of(rows, (size_t)count));
}

int main(void) {
    for (int i = 0; i < KEYS; i++)
        cluster_make_key(&keys[i], i);
    return apply_tests() + scan_tests() + tail_tests() + large_tests();
}
