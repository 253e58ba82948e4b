#include "group_request.h"

#include "cluster.h"

#include "base/assert.h"
#include "core/cluster/format_levels.h"
#include "core/global/group.h"
#include "engine/store/store_global.h"
#include "proto/arena.h"
#include "proto/checksum.h"

#include <stdlib.h>

enum {
    EPOCH = 1,
    REQUESTS_PER_CLUSTER = 5000, /* bounds the memory of the simulated disks */
    KEYS = 64,
};

static struct cluster cluster;
static int leader;

static tc_err call_leader(Tercet__Pb__GroupRequest *req, struct tc_arena *arena) {
    req->group_id = GID;
    req->partition_epoch = 0;
    req->epoch = EPOCH;
    store_global_request(cluster.nodes[leader].store, ++cluster.next_token, req);
    const struct reply *r = cluster_wait(&cluster, cluster.next_token);
    const Tercet__Pb__GroupReply *reply =
        proto_arena_unpack(arena, &tercet__pb__group_reply__descriptor, tc_buf_slice(&r->payload));
    TC_ASSERT(reply != NULL && proto_checksum_verify(&reply->base));
    if (!proto_checksum_verify(&req->base)) {
        TC_ASSERT(r->err == TC_ECORRUPT || r->err == TC_EINVAL);
        return r->err;
    }
    TC_ASSERT(r->err == TC_OK || r->err == TC_EINVAL || r->err == TC_EEND);
    TC_ASSERT(r->err == TC_EINVAL || (reply->position != NULL && reply->row.len > 0));
    TC_ASSERT(reply->next.len == 0 ||
              tc_slice_cmp(proto_slice(reply->next), proto_slice(req->key)) > 0);
    return r->err;
}

static void start_cluster(struct tc_arena *arena) {
    Tercet__Pb__GroupRequest req = TERCET__PB__GROUP_REQUEST__INIT;
    Tercet__Pb__GroupControl fence = TERCET__PB__GROUP_CONTROL__INIT;
    struct store_options options = store_options_default();
    options.archive_required = false;
    options.segment_bytes = 4 << 20;
    options.wal_max_bytes = 64 << 20;
    options.checkpoint_ms = 200;
    options.readers = 4;
    options.cache_bytes = 1;
    cluster_init(&cluster, 1, &options);
    cluster.format_level = FORMAT_LEVEL_GLOBAL_TABLES;
    cluster_report_directory(&cluster, 1);
    cluster_create_group(&cluster);
    cluster_put(&cluster, 0, "without a version");
    leader = cluster_wait_leader(&cluster);
    fence.command = GLOBAL_FENCE;
    fence.member = 1;
    req.control = &fence;
    const tc_err err = call_leader(&req, arena);
    TC_ASSERT(err == TC_OK);
    cluster_put(&cluster, 1, "with a version");
}

static int compare_rows(const void *a, const void *b) {
    return tc_slice_cmp(proto_slice((*(Tercet__Pb__GlobalRow *const *)a)->key),
                        proto_slice((*(Tercet__Pb__GlobalRow *const *)b)->key));
}

/* A fuzzer cannot guess the hash in a key, so a single byte stands for a valid key or item. */
static void expand_rows(Tercet__Pb__GroupApply *apply, struct tc_arena *arena) {
    struct tc_buf bytes = {0};
    for (size_t i = 0; i < apply->n_rows; i++) {
        Tercet__Pb__GlobalRow *row = apply->rows[i];
        if (row->key.len != 1)
            continue;
        const int key = row->key.data[0] % KEYS;
        tc_buf_clear(&bytes);
        cluster_make_key(&bytes, key);
        row->key = proto_bytes(tc_arena_dup(arena, tc_buf_slice(&bytes)));
        if (row->item.len != 1)
            continue;
        tc_buf_clear(&bytes);
        cluster_make_item(&bytes, key, row->item.data[0] % 2 ? "odd" : "even");
        row->item = proto_bytes(tc_arena_dup(arena, tc_buf_slice(&bytes)));
    }
    if (bytes.len > 0)
        qsort((void *)apply->rows, apply->n_rows, sizeof(Tercet__Pb__GlobalRow *), compare_rows);
    tc_buf_deinit(&bytes);
}

/* Commands are left out, because the group must keep serving the other requests. */
void fuzz_group_request(const uint8_t *data, size_t size) {
    static uint64_t request_count;
    struct tc_arena arena = {0};
    Tercet__Pb__GroupRequest *req =
        proto_arena_unpack(&arena, &tercet__pb__group_request__descriptor, tc_slice(data, size));
    if (req && !req->control) {
        if (request_count % REQUESTS_PER_CLUSTER == 0)
            start_cluster(&arena);
        if (req->apply)
            expand_rows(req->apply, &arena);
        if (req->tail)
            req->tail->wait_ms %= 4;
        (void)call_leader(req, &arena);
        if (++request_count % REQUESTS_PER_CLUSTER == 0)
            cluster_deinit(&cluster);
    }
    tc_arena_deinit(&arena);
}
