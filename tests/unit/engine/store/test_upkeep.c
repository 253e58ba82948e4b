/* Log maintenance: archiving, trimming, a full log, and repair of corrupted entries. */
#include "cluster.h"

#include "core/paxos/paxos.h"
#include "engine/wal/format.h"
#include "env/fs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PUT TERCET__PB__ITEM_OP__ITEM_PUT

/* An in-memory archiver that checks every offer against what it has archived. */
struct archive {
    uint64_t archived;
    uint64_t chain;
    uint64_t entries;
    uint64_t verified;
    uint64_t verify_first, verify_last, verify_after; /* the range that all replicas must verify */
    bool down;
};

static void archive_entries(struct archive *a, const Tercet__Pb__SegmentOffer *o) {
    assert_int_equal(o->n_entries, o->last - o->first + 1);
    assert_int_equal(o->first, a->archived + 1);
    assert_int_equal(o->chain_before, a->chain);
    for (size_t i = 0; i < o->n_entries; i++) {
        assert_int_equal(o->entries[i]->index, o->first + i);
        assert_int_equal(o->entries[i]->body.len, o->entries[i]->body_len);
    }
    assert_int_equal(o->chain_after, o->entries[o->n_entries - 1]->chain);
    a->verify_first = o->first;
    a->verify_last = o->last;
    a->verify_after = o->chain_after;
    a->archived = o->last;
    a->chain = o->chain_after;
    a->entries += o->n_entries;
}

static void archive_offer(struct cluster *c, struct archive *a, int n, const struct tc_buf *packed,
                          uint64_t group_id) {
    Tercet__Pb__SegmentOffer *o =
        tercet__pb__segment_offer__unpack(NULL, packed->len, packed->data);
    assert_non_null(o);
    if (o->n_entries > 0 && o->first == a->archived + 1)
        archive_entries(a, o);
    if (o->first > 0 && o->n_entries == 0 && o->last == a->verify_last) {
        assert_int_equal(o->chain_after, a->verify_after);
        a->verified++;
    }
    Tercet__Pb__SegmentReply reply = TERCET__PB__SEGMENT_REPLY__INIT;
    Tercet__Pb__SegmentRange range = TERCET__PB__SEGMENT_RANGE__INIT, *ranges[1] = {&range};
    reply.archived = a->archived;
    reply.archived_chain = a->chain;
    range.first = a->verify_first;
    range.last = a->verify_last;
    if (a->verify_first && o->first == 0) {
        reply.verify = ranges;
        reply.n_verify = 1;
    }
    store_archived(c->nodes[n].store, group_id, &reply);
    tercet__pb__segment_offer__free_unpacked(o, NULL);
}

static void archive_run(struct cluster *c, struct archive *a, uint64_t ms) {
    for (uint64_t t = 0; t < ms; t += 10) {
        cluster_run(c, 10);
        for (int n = 0; n < NODES; n++) {
            struct tc_buf packed = {0};
            uint64_t group_id = 0;
            if (c->nodes[n].store == NULL ||
                cluster_next_offer(c->nodes[n].store, &packed, &group_id) != TC_OK)
                continue;
            if (a->down)
                store_archive_offer_failed(c->nodes[n].store, group_id);
            else
                archive_offer(c, a, n, &packed, group_id);
            tc_buf_deinit(&packed);
        }
    }
}

static void start_cluster(struct cluster *c, uint64_t seed) {
    struct store_options o = store_options_default();
    o.segment_bytes = 4u << 20;
    o.wal_max_bytes = 32u << 20;
    o.cache_bytes = 4u << 20;
    o.checkpoint_ms = 300;
    o.segment_age_ms = 200;
    cluster_init(c, seed, &o);
    cluster_create_group(c);
    cluster_wait_leader(c);
}

static Tercet__Pb__ReplicaInfo replica_info(struct cluster *c, int n) {
    Tercet__Pb__NodeInfoReply *info = cluster_info(c, n);
    Tercet__Pb__ReplicaInfo r = *info->replicas[0];
    r.partition = NULL;
    r.state = NULL;
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    return r;
}

static void the_log_is_archived_compared_and_trimmed(void **state) {
    (void)state;
    static struct cluster c;
    struct archive a = {0};
    start_cluster(&c, 21);
    for (int i = 0; i < 400; i++) {
        cluster_put(&c, i % 50, "value");
        archive_run(&c, &a, 10);
    }
    archive_run(&c, &a, 12000);
    assert_int_equal(a.archived, replica_info(&c, 0).commit);
    assert_int_equal(a.entries, a.archived);
    assert_true(a.verified >= 2); /* the followers' copies were compared */
    for (int n = 0; n < NODES; n++)
        assert_int_equal(replica_info(&c, n).base_index, 0); /* request ids have not expired yet */
    archive_run(&c, &a, 30000);
    for (int n = 0; n < NODES; n++) {
        Tercet__Pb__ReplicaInfo r = replica_info(&c, n);
        assert_true(r.base_index > 200 && r.base_index <= r.checkpoint);
    }
    cluster_deinit(&c);
}

static uint64_t archive_lag_ms(const struct cluster *c) {
    uint64_t most = 0;
    for (int n = 0; n < NODES; n++) {
        uint64_t ms = store_archive_lag_ns(c->nodes[n].store) / 1000000;
        most = ms > most ? ms : most;
    }
    return most;
}

/* While the archive is down, the archive lag grows even though writes continue. It returns to zero
 * when the archive is back. */
static void the_archive_lag_is_reported(void **state) {
    (void)state;
    static struct cluster c;
    struct archive a = {0};
    start_cluster(&c, 22);
    cluster_put(&c, 1, "value");
    archive_run(&c, &a, 5000);
    assert_true(archive_lag_ms(&c) < 2500);
    a.down = true;
    for (int i = 0; i < 200; i++) {
        cluster_put(&c, i % 50, "value");
        archive_run(&c, &a, 100);
    }
    assert_in_range(archive_lag_ms(&c), 17000, 40000);
    a.down = false;
    archive_run(&c, &a, 15000); /* after many failures, offers are 12.8 s apart */
    assert_int_equal(archive_lag_ms(&c), 0);
    assert_int_equal(a.archived, replica_info(&c, 0).commit);
    cluster_deinit(&c);
}

/* Return the earliest time that any node reports as fully archived. */
static uint64_t archived_until_ms(const struct cluster *c) {
    uint64_t least = UINT64_MAX;
    for (int n = 0; n < NODES; n++) {
        uint64_t ms = store_archived_until_ms(c->nodes[n].store);
        least = ms < least ? ms : least;
    }
    return least;
}

/* Every replica, including followers, knows up to which time the archive is complete, for quiet and
 * busy groups alike. */
static void replicas_report_how_far_the_archive_is_complete(void **state) {
    (void)state;
    static struct cluster c;
    struct archive a = {0};
    start_cluster(&c, 27);
    cluster_put(&c, 1, "value");
    archive_run(&c, &a, 12000);
    uint64_t quiet_ms = archived_until_ms(&c);
    archive_run(&c, &a, 5000); /* nothing is written */
    assert_in_range(archived_until_ms(&c) - quiet_ms, 4900, 5100);
    a.down = true;
    uint64_t before_ms = archived_until_ms(&c);
    for (int i = 0; i < 30; i++) {
        cluster_put(&c, i, "value");
        archive_run(&c, &a, 100);
    }
    uint64_t stalled_ms = archived_until_ms(&c); /* just before the first of these writes */
    assert_in_range(stalled_ms, before_ms, before_ms + 400);
    archive_run(&c, &a, 5000);
    assert_int_equal(archived_until_ms(&c), stalled_ms);
    a.down = false;
    archive_run(&c, &a, 20000);
    assert_true(archived_until_ms(&c) > stalled_ms + 27000);
    cluster_deinit(&c);
}

/* The victim installs a snapshot and is partitioned before it receives the log that the snapshot
 * covers. It has all the data, but its log ends before the leader's log starts. */
static void partition_after_snapshot(struct cluster *c, struct archive *a, int victim) {
    c->nodes[victim].cut = true;
    for (int i = 0; i < 400; i++)
        cluster_put(c, i % 50, "value");
    archive_run(c, a, 45000);
    for (int i = 0; i < 300; i++)
        cluster_put(c, i % 50, "younger than a repeated request");
    archive_run(c, a, 2000);
    c->nodes[victim].cut = false;
    const struct store_counters *seen = store_counters(c->nodes[victim].store);
    for (int i = 0; i < 20000 && seen->snapshots_installed == 0; i++)
        cluster_run(c, 1);
    c->nodes[victim].cut = true;
    assert_int_equal(seen->snapshots_installed, 1);
    archive_run(c, a, 45000);
}

static void a_lagging_log_restarts_without_a_second_snapshot(void **state) {
    (void)state;
    static struct cluster c;
    struct archive a = {0};
    start_cluster(&c, 26);
    int leader = cluster_leader(&c), victim = (leader + 1) % NODES;
    partition_after_snapshot(&c, &a, victim);
    Tercet__Pb__ReplicaInfo led = replica_info(&c, leader), behind = replica_info(&c, victim);
    assert_true(behind.base_index < led.base_index && behind.applied >= led.base_index);
    c.nodes[victim].cut = false;
    archive_run(&c, &a, 3000);
    assert_true(replica_info(&c, victim).base_index >= led.base_index);
    assert_int_equal(store_counters(c.nodes[victim].store)->snapshots_installed, 1);
    cluster_put(&c, 3, "goes on");
    cluster_assert_equal(&c);
    cluster_stop(&c, victim, /* power_loss= */ true);
    cluster_start(&c, victim);
    cluster_assert_equal(&c);
    cluster_deinit(&c);
}

static void without_an_archive_nothing_is_trimmed_and_writes_stop_in_time(void **state) {
    (void)state;
    static struct cluster c;
    static char big[200 * 1024];
    struct archive a = {.down = true};
    memset(big, 'x', sizeof big - 1);
    start_cluster(&c, 22);
    struct op put = {.op = PUT, .value = big};
    tc_err err = TC_OK;
    int done = 0;
    for (; done < 400 && err == TC_OK; done++) {
        put.key = done % 10;
        err = cluster_do(&c, cluster_leader(&c), &put);
        archive_run(&c, &a, 20);
    }
    assert_int_equal(err, TC_EFULL);
    assert_true(done > 60);
    archive_run(&c, &a, 40000);
    assert_int_equal(replica_info(&c, 0).base_index, 0);
    assert_int_equal(cluster_do(&c, cluster_leader(&c), &put), TC_EFULL);
    a.down = false; /* the archiver returns, so the log can be trimmed */
    archive_run(&c, &a, 40000);
    assert_int_equal(cluster_do(&c, cluster_leader(&c), &put), TC_OK);
    cluster_assert_equal(&c);
    cluster_deinit(&c);
}

/* Flip a bit in the first occurrence of `text` in a WAL segment. The node must be down. */
static bool corrupt_text(struct node *n, const char *path, const char *text) {
    struct tc_file *f = NULL;
    uint64_t size = 0;
    if (tc_fs_open(sim_fs_fs(n->fs), path, TC_FS_READ_ONLY, &f) != TC_OK)
        return false;
    assert_int_equal(tc_file_size(f, &size), TC_OK);
    uint8_t *data = malloc(size);
    assert_int_equal(tc_file_read_at(f, 0, data, size), TC_OK);
    tc_file_close(f);
    const uint8_t *at = memmem(data, size, text, strlen(text));
    bool found = at != NULL;
    if (found)
        assert_int_equal(sim_fs_flip(n->fs, path, (uint64_t)(at - data), 2), TC_OK);
    free(data);
    return found;
}

static void corrupted_entries_are_fetched_from_peers(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c, 23);
    c.options.checkpoint_ms = 600000;
    for (int i = 0; i < 30; i++) {
        char value[32];
        snprintf(value, sizeof value, "value-%04d-here", i);
        cluster_put(&c, i, value);
    }
    int victim = (cluster_leader(&c) + 1) % NODES;
    cluster_stop(&c, victim, false);
    assert_true(corrupt_text(&c.nodes[victim], "d/wal/seg-0000", "value-0007-here"));
    assert_true(corrupt_text(&c.nodes[victim], "d/wal/seg-0000", "value-0019-here"));
    cluster_start(&c, victim);
    cluster_put(&c, 100, "after");
    cluster_run(&c, 5000);
    assert_int_equal(store_counters(c.nodes[victim].store)->snapshots_installed, 0);
    cluster_assert_equal(&c);
    cluster_stop(&c, victim, true); /* the repair is durable */
    cluster_start(&c, victim);
    cluster_assert_equal(&c);
    cluster_deinit(&c);
}

static uint64_t wal_bytes(struct cluster *c, int n) {
    Tercet__Pb__NodeInfoReply *info = cluster_info(c, n);
    uint64_t bytes = info->wal_bytes;
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    return bytes;
}

/* A damaged entry pins its segment, so its repair must not wait for free space. */
static void a_full_log_is_repaired(void **state) {
    (void)state;
    static struct cluster c;
    static char big[200 * 1024];
    memset(big, 'x', sizeof big - 1);
    start_cluster(&c, 29);
    cluster_put(&c, 1, "value-to-repair");
    struct op put = {.op = PUT, .key = 2, .value = big};
    int leader = cluster_leader(&c), victim = (leader + 1) % NODES;
    while (wal_bytes(&c, victim) < 5 * c.options.segment_bytes)
        assert_int_equal(cluster_do(&c, leader, &put), TC_OK);
    c.options.wal_max_bytes *= 2; /* so that the restarts take segments from the usual reserve */
    for (int i = 0; i < 2; i++) {
        cluster_stop(&c, victim, /* power_loss= */ false);
        cluster_start(&c, victim);
        cluster_put(&c, 3, "begins a segment");
        cluster_run(&c, 1000);
    }
    c.options.wal_max_bytes = wal_bytes(&c, victim) + c.options.segment_bytes;
    cluster_stop(&c, victim, /* power_loss= */ false);
    assert_true(corrupt_text(&c.nodes[victim], "d/wal/seg-0000", "value-to-repair"));
    cluster_start(&c, victim);
    cluster_run(&c, 3000);
    cluster_stop(&c, victim, /* power_loss= */ false);
    assert_true(corrupt_text(&c.nodes[victim], "d/wal/seg-0006", "value-to-repair")); /* its copy */
    cluster_deinit(&c);
}

static void delete_replica(struct cluster *c, int n, uint64_t group_id) {
    tc_err err = store_delete_replica(c->nodes[n].store, group_id);
    for (int i = 0; i < 100 && err == TC_EBUSY; i++) {
        cluster_run(c, 10);
        err = store_delete_replica(c->nodes[n].store, group_id);
    }
    assert_int_equal(err, TC_OK);
}

/* Flip a bit in every promise of a group at the start of a node's log. The node is down. */
static void corrupt_promises(struct node *n, uint64_t group_id) {
    static uint8_t data[1 << 20];
    const char *path = "d/wal/seg-0000";
    struct tc_file *f = NULL;
    assert_int_equal(tc_fs_open(sim_fs_fs(n->fs), path, TC_FS_READ_ONLY, &f), TC_OK);
    assert_int_equal(tc_file_read_at(f, 0, data, sizeof data), TC_OK);
    tc_file_close(f);
    for (size_t at = 0; at + WAL_HEADER_BYTES < sizeof data; at += 8) {
        struct wal_header h;
        if (wal__header_decode(data + at, &h) && h.rec.group_id == group_id &&
            h.rec.type == WAL_HARDSTATE)
            assert_int_equal(sim_fs_flip(n->fs, path, at + WAL_HEADER_BYTES, 2), TC_OK);
    }
}

/* Every restart begins a new segment, so twenty restarts must reuse each of the log's eight
 * segments. */
static void a_lost_replica_does_not_pin_the_log_and_stays_lost(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c, 28);
    cluster_create_group_as(&c, GID + 1);
    cluster_run(&c, 5000);
    cluster_stop(&c, 0, /* power_loss= */ false);
    corrupt_promises(&c.nodes[0], GID + 1);
    for (int n = 1; n < NODES; n++)
        delete_replica(&c, n, GID + 1);
    for (int i = 0; i < 20; i++) {
        cluster_start(&c, 0);
        Tercet__Pb__NodeInfoReply *info = cluster_info(&c, 0);
        assert_string_equal(info->replicas[1]->state, "damaged: its part of the log is damaged");
        tercet__pb__node_info_reply__free_unpacked(info, NULL);
        cluster_put(&c, i, "value");
        cluster_assert_equal(&c);
        cluster_stop(&c, 0, /* power_loss= */ i % 2 == 0);
    }
    cluster_deinit(&c);
}

static void the_id_of_a_deleted_replica_is_never_reused(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c, 24);
    cluster_put(&c, 1, "value");
    Tercet__Pb__NodeInfoReply *info = cluster_info(&c, 0);
    Tercet__Pb__CreateReplicaRequest req = TERCET__PB__CREATE_REPLICA_REQUEST__INIT;
    char table[] = "things";
    req.partition = info->replicas[0]->partition;
    req.replica_id = 1;
    req.table_name = table;
    delete_replica(&c, 0, GID);
    assert_int_equal(store_delete_replica(c.nodes[0].store, GID), TC_ENOTFOUND);
    assert_int_equal(store_create_replica(c.nodes[0].store, &req), TC_EEXISTS);
    cluster_run(&c, 100);
    cluster_stop(&c, 0, true);
    cluster_start(&c, 0);
    assert_int_equal(store_create_replica(c.nodes[0].store, &req), TC_EEXISTS);
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    cluster_put(&c, 2, "two of three go on");
    cluster_deinit(&c);
}

static void equal_replicas_have_equal_scrub_checksums(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c, 25);
    for (int i = 0; i < 40; i++)
        cluster_put(&c, i, "value");
    uint64_t token = ++c.next_token, sums[NODES][512];
    store_scrub_mark(c.nodes[cluster_leader(&c)].store, token, GID, /* unhurried= */ false);
    const struct reply *r = cluster_wait(&c, token);
    assert_int_equal(r->err, TC_OK);
    Tercet__Pb__ScrubMarkReply *mark =
        tercet__pb__scrub_mark_reply__unpack(NULL, r->payload.len, r->payload.data);
    cluster_put(&c, 1, "later writes do not matter");
    cluster_run(&c, 1000);
    for (int n = 0; n < NODES; n++) {
        struct tc_buf out = {0};
        assert_int_equal(store_scrub_vector(c.nodes[n].store, GID, mark->index, &out), TC_OK);
        Tercet__Pb__ScrubVectorReply *v =
            tercet__pb__scrub_vector_reply__unpack(NULL, out.len, out.data);
        assert_int_equal(v->n_sums, 512);
        assert_int_equal(v->item_count, 40);
        memcpy(sums[n], v->sums, sizeof sums[n]);
        assert_memory_equal(sums[n], sums[0], sizeof sums[0]);
        tercet__pb__scrub_vector_reply__free_unpacked(v, NULL);
        tc_buf_deinit(&out);
        assert_int_equal(store_scrub_vector(c.nodes[n].store, GID, mark->index + 100, &out),
                         TC_EBUSY);
        assert_int_equal(store_scrub_vector(c.nodes[n].store, GID, 1, &out), TC_ENOTFOUND);
    }
    tercet__pb__scrub_mark_reply__free_unpacked(mark, NULL);
    token = ++c.next_token;
    store_scrub_pages(c.nodes[0].store, token, GID);
    assert_int_equal(cluster_wait(&c, token)->err, TC_OK);
    cluster_deinit(&c);
}

/* Autoadmin deletes a table's replicas when its leaders report that nothing is left to archive. */
static void unarchived_writes_are_reported_throughout_a_handover(void **state) {
    (void)state;
    static struct cluster c;
    struct store_options o = store_options_default();
    Tercet__Pb__TransferRequest transfer = TERCET__PB__TRANSFER_REQUEST__INIT;
    struct tc_buf out = {0};
    o.archive_required = true;
    cluster_init(&c, 71, &o);
    cluster_create_group(&c);
    int next = (cluster_wait_leader(&c) + 1) % NODES;
    cluster_put(&c, 1, "not archived");
    transfer.group_id = GID;
    transfer.replica_id = (uint32_t)next + 1;
    assert_int_equal(store_transfer(c.nodes[cluster_leader(&c)].store, &transfer, &out), TC_OK);
    c.nodes[next].disk_ms = 5;
    for (int ms = 0; ms < 60; ms++) {
        for (int i = 0; i < NODES; i++) {
            Tercet__Pb__NodeInfoReply *info = cluster_info(&c, i);
            assert_true(info->replicas[0]->role != TERCET__PB__REPLICA_ROLE__REPLICA_LEADER ||
                        info->replicas[0]->archive_waits);
            tercet__pb__node_info_reply__free_unpacked(info, NULL);
        }
        cluster_run(&c, 1);
    }
    assert_int_equal(cluster_leader(&c), next);
    tc_buf_deinit(&out);
    cluster_deinit(&c);
}

int upkeep_tests(void);

int upkeep_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(unarchived_writes_are_reported_throughout_a_handover),
        cmocka_unit_test(the_log_is_archived_compared_and_trimmed),
        cmocka_unit_test(the_archive_lag_is_reported),
        cmocka_unit_test(replicas_report_how_far_the_archive_is_complete),
        cmocka_unit_test(a_lagging_log_restarts_without_a_second_snapshot),
        cmocka_unit_test(without_an_archive_nothing_is_trimmed_and_writes_stop_in_time),
        cmocka_unit_test(corrupted_entries_are_fetched_from_peers),
        cmocka_unit_test(a_full_log_is_repaired),
        cmocka_unit_test(a_lost_replica_does_not_pin_the_log_and_stays_lost),
        cmocka_unit_test(the_id_of_a_deleted_replica_is_never_reused),
        cmocka_unit_test(equal_replicas_have_equal_scrub_checksums),
    };
    return cmocka_run_group_tests_name("upkeep", tests, NULL, NULL);
}
