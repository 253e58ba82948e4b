#include "fixture.h"

#include "core/cluster/format_levels.h"
#include "engine/store/group/replication.h"

#include <stdio.h>

Tercet__Pb__GroupReply *response;
struct global_group row;

int global_setup(void **state) {
    (void)state;
    start_cluster(NULL);
    cluster.epoch = 0;
    cluster.format_level = FORMAT_LEVEL_GLOBAL_TABLES;
    cluster_report_directory(&cluster, 2);
    run_for(100);
    return 0;
}

void raise_level(uint32_t level) {
    cluster.format_level = level;
    cluster_report_directory(&cluster, level);
    run_for(100);
}

int global_teardown(void **state) {
    (void)state;
    cluster_deinit(&cluster);
    return 0;
}

struct replica *leader_of(uint64_t group_id) {
    const struct store *spare = cluster.nodes[SPARE].store;
    struct replica *r = spare ? store__find(spare, group_id) : NULL;
    if (r && r->status.serving)
        return r;
    return store__find(cluster.nodes[index_leader(&cluster, group_id)].store, group_id);
}

uint64_t wall_ns(void) {
    return tc_clock_wall(&cluster.clock.clock).unix_ns;
}

void restart_stores(void) {
    for (int n = 0; n < ALL_NODES; n++) {
        if (cluster.nodes[n].store == NULL)
            continue;
        cluster_stop(&cluster, n, /* power_loss= */ false);
        cluster_start(&cluster, n);
    }
    run_for(5000);
}

uint64_t send_command(uint64_t group_id, struct global_command command) {
    Tercet__Pb__GroupRequest req = TERCET__PB__GROUP_REQUEST__INIT;
    Tercet__Pb__GroupControl control = TERCET__PB__GROUP_CONTROL__INIT;
    const struct replica *r = leader_of(group_id);
    req.group_id = group_id;
    req.key = r->desc->partition->start;
    req.epoch = command.epoch;
    req.control = &control;
    control.command = command.kind;
    control.member = command.member;
    control.filling = command.filling;
    control.closed = command.closed;
    control.expires = command.expires;
    control.floor_ns = command.floor_ns;
    control.received_ns = command.received_ns;
    control.hurry = true;
    store_global_request(r->store, ++cluster.next_token, &req);
    return cluster.next_token;
}

tc_err receive_response(uint64_t token) {
    const struct reply *r = cluster_wait(&cluster, token);
    tercet__pb__group_reply__free_unpacked(response, NULL);
    response = tercet__pb__group_reply__unpack(NULL, r->payload.len, r->payload.data);
    assert_non_null(response);
    assert_int_equal(global_group_decode(proto_slice(response->row), &row), TC_OK);
    return r->err;
}

uint64_t version_ns(uint64_t group_id, int key) {
    struct global_version version;
    struct replica *r = leader_of(group_id);
    assert_int_equal(store__replication_read_version(r, tc_buf_slice(&keys[key]), &version, NULL),
                     TC_OK);
    assert_int_equal(version.member, version.time_ns ? MEMBER : 0);
    r->store->reading.excused_reads += store_reads(r->store).blocking;
    return version.time_ns;
}

uint64_t item_count(uint64_t group_id) {
    const struct replica *r = leader_of(group_id);
    return lsm_stats(r->tree).item_count - r->data.aux.count;
}

uint64_t version_count(uint64_t group_id) {
    struct replica *r = leader_of(group_id);
    struct lsm_cursor c;
    uint64_t count = 0;
    lsm_cursor_init(&c, r->tree);
    tc_err err = lsm_cursor_seek(&c, BTREE_GE, TC_SLICE_EMPTY);
    for (; err == TC_OK; err = lsm_cursor_next(&c))
        count += index_key_kind(tc_buf_slice(&c.key)) == INDEX_KIND_VERSION;
    assert_int_equal(err, TC_EEND);
    lsm_cursor_deinit(&c);
    r->store->reading.excused_reads += store_reads(r->store).blocking;
    return count;
}

struct reference *begin_reference(const char *name) {
    const struct store *spare = cluster.nodes[SPARE].store;
    const struct reference_opts opts = {.group_id = GID};
    struct reference *reference = NULL;
    char path[sizeof spare->dir + 32];
    (void)snprintf(path, sizeof path, "%s/%s", spare->dir, name);
    assert_int_equal(reference_new(spare->env.fs, path, &opts, &reference), TC_OK);
    reference_check_changes(reference);
    return reference;
}

static tc_err compare_row(void *tree, struct tc_slice key, struct tc_slice value) {
    struct tc_slice stored;
    TC_TRY(lsm_get(tree, key, &stored));
    return tc_slice_eq(stored, value) ? TC_OK : TC_ECORRUPT;
}

void replay_log(struct reference *reference, uint64_t group_id) {
    struct replica *r = leader_of(group_id);
    struct reference_totals totals;
    struct reference_span wrong;
    for (uint64_t at = reference_mark(reference).index + 1; at <= r->data.applied.index; at++) {
        struct tc_blob *body = NULL;
        assert_int_equal(wal_read(r->store->wal, group_id, at, &body), TC_OK);
        assert_int_equal(
            reference_apply(reference, paxos_entry_at(r->paxos, at), tc_blob_slice(body)), TC_OK);
        tc_blob_unref(body);
    }
    assert_int_equal(
        reference_rows(reference, TC_SLICE_EMPTY, TC_SLICE_EMPTY, compare_row, r->tree), TC_OK);
    assert_int_equal(reference_totals(reference, &totals), TC_OK);
    assert_int_equal(totals.item_count, lsm_stats(r->tree).item_count);
    assert_int_equal(reference_wrong_changes(reference, &wrong), TC_OK);
    assert_int_equal(wrong.first, 0);
    r->store->reading.excused_reads += store_reads(r->store).blocking;
}

int main(void) {
    for (int i = 0; i < KEYS; i++)
        cluster_make_key(&keys[i], i);
    return write_tests() + sweep_tests() + delayed_tests() + lineage_tests();
}
