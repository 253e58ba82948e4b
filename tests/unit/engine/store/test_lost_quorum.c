/* Recovery by an operator after two of three stores, or all three, are permanently lost. */
#include "cluster.h"

#include "core/paxos/paxos.h"
#include "engine/archive/identity.h"
#include "engine/store/group/log.h"
#include "engine/store/lost_quorum_text.h"
#include "engine/store/rollback/rollback.h"
#include "engine/store/store_import.h"
#include "engine/store/store_private.h"

#include <stdio.h>
#include <stdlib.h>

static struct cluster cluster;

static int setup(void **state) {
    struct store_options o = store_options_default();
    o.segment_bytes = 4u << 20;
    o.wal_max_bytes = 64u << 20;
    o.checkpoint_ms = 300;
    o.lease_ms = 300;
    o.archive_required = false;
    o.learner_orphan_ms = 4000;
    cluster_init(&cluster, 31, &o);
    cluster_create_group(&cluster);
    cluster_wait_leader(&cluster);
    *state = &cluster;
    return 0;
}

static int teardown(void **state) {
    cluster_deinit(*state);
    return 0;
}

/* Query store n about the group. If `lost` is given, also request recovery without those
 * replicas. */
static tc_err send_recover(struct cluster *c, int n, const uint32_t *lost, size_t lost_count,
                           Tercet__Pb__RecoverReply **ret) {
    Tercet__Pb__RecoverRequest req = TERCET__PB__RECOVER_REQUEST__INIT;
    struct tc_buf out = {0};
    req.group_id = GID;
    req.store_uuid = (ProtobufCBinaryData){.len = STORE_UUID_BYTES, .data = c->nodes[n].uuid};
    req.lost = (uint32_t *)(uintptr_t)lost;
    req.n_lost = lost_count;
    tc_err err = store_recover(c->nodes[n].store, &req, &out);
    *ret = err == TC_OK ? tercet__pb__recover_reply__unpack(NULL, out.len, out.data) : NULL;
    tc_buf_deinit(&out);
    return err;
}

static Tercet__Pb__RecoverState request_recovery(struct cluster *c, int n, const uint32_t *lost,
                                                 size_t count) {
    Tercet__Pb__RecoverReply *reply;
    assert_int_equal(send_recover(c, n, lost, count, &reply), TC_OK);
    Tercet__Pb__RecoverState state = reply->state;
    tercet__pb__recover_reply__free_unpacked(reply, NULL);
    return state;
}

static uint32_t replica_id_at(struct cluster *c, int n) {
    Tercet__Pb__NodeInfoReply *info = cluster_info(c, n);
    uint32_t replica_id = info->n_replicas ? info->replicas[0]->replica_id : 0;
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    return replica_id;
}

/* Stop every node except `keep`, and store their replica ids in `lost`. */
static void lose_others(struct cluster *c, int keep, uint32_t lost[2]) {
    size_t count = 0;
    for (int n = 0; n < NODES; n++)
        if (n != keep)
            lost[count++] = replica_id_at(c, n);
    for (int n = 0; n < NODES; n++)
        if (n != keep)
            cluster_stop(c, n, /* power_loss= */ true);
}

static void the_last_replica_recovers_on_request(void **state) {
    struct cluster *c = *state;
    Tercet__Pb__RecoverReply *reply;
    uint32_t lost[2];
    for (int i = 0; i < 20; i++)
        cluster_put(c, i, "before");
    cluster_run(c, 1000);
    int keep = (cluster_leader(c) + 1) % NODES;
    uint32_t one = replica_id_at(c, (keep + 1) % NODES);
    assert_int_equal(send_recover(c, keep, &one, 1, &reply),
                     TC_EEXISTS); /* the group still has a quorum */
    const uint64_t sent_ms = store__own_wall_ns(c->nodes[keep].store) / STORE_MS_NS;
    assert_int_equal(send_recover(c, keep, NULL, 0, &reply), TC_OK);
    /* A quiet group's data is complete up to the last heartbeat, long after its last write. */
    assert_in_range(reply->complete_ms, sent_ms - 500, sent_ms);
    tercet__pb__recover_reply__free_unpacked(reply, NULL);
    cluster_put(c, 20, "last");
    lose_others(c, keep, lost);
    assert_int_equal(request_recovery(c, keep, lost, 2),
                     TERCET__PB__RECOVER_STATE__RECOVER_WAITING);
    cluster_run(c, 3000);
    assert_int_equal(cluster_leader(c), -1);
    assert_int_equal(send_recover(c, keep, NULL, 0, &reply), TC_OK); /* a query changes nothing */
    assert_true(reply->last >= 22);
    /* The cluster time is behind by the 1 ms that the acknowledgment of a heartbeat takes here. */
    assert_int_equal(reply->complete_ms, sent_ms - 1);
    assert_int_equal(reply->archive, TERCET__PB__ARCHIVE_KNOWN__ARCHIVE_NONE);
    tercet__pb__recover_reply__free_unpacked(reply, NULL);
    for (int i = 0;
         i < 100 && request_recovery(c, keep, lost, 2) != TERCET__PB__RECOVER_STATE__RECOVER_DONE;
         i++)
        cluster_run(c, 10);
    c->epoch = 0; /* recovery raised the epoch */
    assert_int_equal(cluster_leader(c), keep);
    assert_string_equal(cluster_get(c, 7), "before");
    cluster_put(c, 7, "after");

    cluster_start(c, (keep + 1) % NODES); /* with its old disk */
    cluster_run(c, 6000);
    /* It learned of its removal and deleted the replica. */
    assert_int_equal(replica_id_at(c, (keep + 1) % NODES), 0);
    assert_int_equal(cluster_leader(c), keep);
    assert_string_equal(cluster_get(c, 7), "after");
}

/* Lose the other replicas when the last one has installed a snapshot but has not yet received the
 * log that the snapshot covers. */
static int lose_quorum_after_snapshot(struct cluster *c, uint32_t lost[2], bool has_archive) {
    int keep = (cluster_leader(c) + 1) % NODES;
    cluster_stop(c, keep, true);
    for (int i = 0; i < 700; i++)
        cluster_put(c, i % 300, "trimmed");
    cluster_run(c, 40000); /* request ids expire, then the logs are trimmed */
    for (int i = 0; i < 10; i++)
        cluster_put(c, i, "behind it");
    cluster_run(c, 1000);
    c->options.archive_required = has_archive;
    cluster_start(c, keep);
    for (int i = 0; i < 8000 && store_counters(c->nodes[keep].store)->snapshots_installed == 0; i++)
        cluster_run(c, 1);
    lose_others(c, keep, lost);
    Tercet__Pb__NodeInfoReply *info = cluster_info(c, keep);
    Tercet__Pb__RecoverReply *reply;
    assert_int_equal(send_recover(c, keep, NULL, 0, &reply), TC_OK);
    assert_true(reply->last < info->replicas[0]->applied); /* confirms the scenario */
    tercet__pb__recover_reply__free_unpacked(reply, NULL);
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    cluster_run(c, 3000);
    return keep;
}

static void a_snapshot_without_its_log_is_recovered(void **state) {
    struct cluster *c = *state;
    uint32_t lost[2];
    int keep = lose_quorum_after_snapshot(c, lost, /* has_archive= */ false);
    for (int i = 0;
         i < 100 && request_recovery(c, keep, lost, 2) != TERCET__PB__RECOVER_STATE__RECOVER_DONE;
         i++)
        cluster_run(c, 10);
    c->epoch = 0; /* recovery raised the epoch */
    assert_int_equal(cluster_leader(c), keep);
    assert_string_equal(cluster_get(c, 7), "behind it");
    cluster_put(c, 7, "after");
    assert_string_equal(cluster_get(c, 7), "after");
    cluster_stop(c, keep, true);
    cluster_start(c, keep);
    cluster_wait_leader(c);
    assert_string_equal(cluster_get(c, 7), "after");
    assert_string_equal(cluster_get(c, 8), "behind it");
}

/* The entries between the archive's end and the snapshot could never be archived, so the group must
 * be restored from the archive instead. */
static void recovery_is_rejected_if_the_archive_would_have_a_gap(void **state) {
    struct cluster *c = *state;
    struct tc_buf offer = {0};
    Tercet__Pb__RecoverReply *reply;
    uint32_t lost[2];
    uint64_t group_id = 0;
    Tercet__Pb__SegmentReply end = TERCET__PB__SEGMENT_REPLY__INIT;
    end.archived = 5;
    int keep = lose_quorum_after_snapshot(c, lost, /* has_archive= */ true);
    struct store *s = c->nodes[keep].store;
    s->schedule.starving = true; /* an overloaded node must still query the archive */
    for (int i = 0; i < 10; i++) {
        while (cluster_next_offer(s, &offer, &group_id) == TC_OK)
            store_archived(s, group_id, &end);
        cluster_run(c, 300);
    }
    assert_int_equal(send_recover(c, keep, NULL, 0, &reply), TC_OK);
    assert_int_equal(reply->archive, TERCET__PB__ARCHIVE_KNOWN__ARCHIVE_END);
    assert_string_equal(reply->waits, "its newest writes are in no log and not in the archive");
    tercet__pb__recover_reply__free_unpacked(reply, NULL);
    assert_int_equal(send_recover(c, keep, lost, 2, &reply), TC_ENOTFOUND);
    cluster_run(c, 1000);
    assert_int_equal(cluster_leader(c), -1);
    tc_buf_deinit(&offer);
}

/* Respond to all offers with the archive's end. If `accepts` is set, offered entries advance that
 * end. */
static void run_archiver(struct cluster *c, Tercet__Pb__SegmentReply *end, bool accepts) {
    struct tc_buf packed = {0};
    uint64_t group_id = 0;
    for (int i = 0; i < 60 * NODES; i++) {
        struct store *s = c->nodes[i % NODES].store;
        while (s && cluster_next_offer(s, &packed, &group_id) == TC_OK) {
            Tercet__Pb__SegmentOffer *o =
                tercet__pb__segment_offer__unpack(NULL, packed.len, packed.data);
            if (accepts && o->n_entries > 0) {
                end->archived = o->last;
                end->archived_chain = o->chain_after;
            }
            tercet__pb__segment_offer__free_unpacked(o, NULL);
            store_archived(s, group_id, end);
        }
        cluster_run(c, 50);
    }
    tc_buf_deinit(&packed);
}

/* Leave one store whose log ends with an archived write and an unarchived one. It has restarted, so
 * neither is in memory. */
static int lose_quorum_with_archive(struct cluster *c, uint32_t lost[2],
                                    Tercet__Pb__SegmentReply *end) {
    Tercet__Pb__RecoverReply *reply;
    c->options.archive_required = true;
    for (int n = 0; n < NODES; n++) {
        cluster_stop(c, n, /* power_loss= */ false);
        cluster_start(c, n);
    }
    cluster_put(c, 1, "archived");
    run_archiver(c, end, /* accepts= */ true);
    cluster_put(c, 2, "not archived");
    int keep = cluster_wait_leader(c);
    lose_others(c, keep, lost);
    cluster_stop(c, keep, /* power_loss= */ false);
    cluster_start(c, keep);
    assert_int_equal(send_recover(c, keep, NULL, 0, &reply), TC_OK);
    tercet__pb__recover_reply__free_unpacked(reply, NULL);
    run_archiver(c, end, /* accepts= */ false);
    return keep;
}

static void mark_unreadable(struct replica *r, uint64_t index) {
    r->group.log.unreadable_index = index;
    store__log_repair_unreadable(r);
    assert_int_equal(r->status.faulty_count, 1);
}

static void an_unreadable_entry_is_repaired_from_the_archive(void **state) {
    struct cluster *c = *state;
    Tercet__Pb__SegmentReply end = TERCET__PB__SEGMENT_REPLY__INIT;
    Tercet__Pb__LogEntry copy = TERCET__PB__LOG_ENTRY__INIT, *page = &copy;
    struct tc_blob *body = NULL;
    uint32_t lost[2];
    int keep = lose_quorum_with_archive(c, lost, &end);
    struct replica *r = store__find(c->nodes[keep].store, GID);
    const struct paxos_entry e = *paxos_entry_at(r->paxos, end.archived);
    assert_int_equal(wal_read(r->store->wal, GID, e.index, &body), TC_OK);
    mark_unreadable(r, e.index);
    copy.index = e.index;
    copy.ballot = e.ballot;
    copy.type = e.type;
    copy.body_crc = e.body_crc;
    copy.body_len = e.body_len;
    copy.body = proto_bytes(tc_blob_slice(body));
    end.entries = &page;
    end.n_entries = 1;
    copy.chain = e.chain + 1; /* an entry of another timeline */
    run_archiver(c, &end, /* accepts= */ false);
    assert_int_equal(request_recovery(c, keep, lost, 2),
                     TERCET__PB__RECOVER_STATE__RECOVER_WAITING);
    assert_int_equal(r->status.faulty_count, 1);
    copy.chain = e.chain;
    run_archiver(c, &end, /* accepts= */ false);
    tc_blob_unref(body);
    for (int i = 0;
         i < 100 && request_recovery(c, keep, lost, 2) != TERCET__PB__RECOVER_STATE__RECOVER_DONE;
         i++)
        cluster_run(c, 10);
    c->epoch = 0; /* recovery raised the epoch */
    assert_string_equal(cluster_get(c, 1), "archived");
    assert_string_equal(cluster_get(c, 2), "not archived");
}

static void an_unreadable_entry_that_is_not_archived_is_reported(void **state) {
    struct cluster *c = *state;
    Tercet__Pb__SegmentReply end = TERCET__PB__SEGMENT_REPLY__INIT;
    Tercet__Pb__RecoverReply *reply;
    uint32_t lost[2];
    int keep = lose_quorum_with_archive(c, lost, &end);
    mark_unreadable(store__find(c->nodes[keep].store, GID), end.archived + 1);
    assert_int_equal(send_recover(c, keep, NULL, 0, &reply), TC_OK);
    assert_string_equal(reply->waits, "a log entry is unreadable and not in the archive");
    tercet__pb__recover_reply__free_unpacked(reply, NULL);
    assert_int_equal(send_recover(c, keep, lost, 2, &reply), TC_ECORRUPT);
}

/* Every store learns of a divergence, and the operator keeps this side. */
static void accept_divergence(struct cluster *c) {
    for (int n = 0; n < NODES; n++) {
        struct store *s = c->nodes[n].store;
        struct history accusation = *store__rollback_history(s);
        accusation.diverged = accusation.era + 1;
        store__rollback_check(s, &accusation);
        assert_int_equal(store__rollback_accept(s), TC_OK);
    }
    for (int i = 0; i < 5; i++) { /* peers fence their replicas when they hear of it */
        cluster_run(c, 200);
        for (int n = 0; n < NODES; n++)
            assert_int_equal(store__rollback_accept(c->nodes[n].store), TC_OK);
    }
}

/* Return true if the last copy rejects an archive that has another entry at the end of its log. */
static bool reports_conflict(struct cluster *c, bool archived_since, bool restarts) {
    Tercet__Pb__SegmentReply end = TERCET__PB__SEGMENT_REPLY__INIT;
    Tercet__Pb__RecoverReply *reply;
    uint32_t lost[2];
    c->options.archive_required = true;
    for (int n = 0; n < NODES; n++) {
        cluster_stop(c, n, /* power_loss= */ false);
        cluster_start(c, n);
    }
    cluster_put(c, 1, "before");
    run_archiver(c, &end, /* accepts= */ true);
    accept_divergence(c);
    cluster_put(c, 2, "after");
    run_archiver(c, &end, archived_since);
    cluster_put(c, 3, "not archived");
    int keep = cluster_wait_leader(c);
    lose_others(c, keep, lost);
    if (restarts) {
        cluster_stop(c, keep, /* power_loss= */ true);
        cluster_start(c, keep);
    }
    run_archiver(c, &end, /* accepts= */ false);
    assert_int_equal(send_recover(c, keep, NULL, 0, &reply), TC_OK);
    end.archived = reply->last;
    end.archived_chain = reply->last_chain + 1;
    tercet__pb__recover_reply__free_unpacked(reply, NULL);
    run_archiver(c, &end, /* accepts= */ false);
    assert_int_equal(send_recover(c, keep, NULL, 0, &reply), TC_OK);
    assert_int_equal(reply->archived, end.archived);
    bool conflict = strcmp(reply->waits, LOST_QUORUM_CONFLICT_TEXT) == 0;
    assert_true(reply->archive_ahead != conflict);
    tercet__pb__recover_reply__free_unpacked(reply, NULL);
    return conflict;
}

static void after_a_divergence_the_archive_may_hold_the_other_side(void **state) {
    assert_true(reports_conflict(*state, /* archived_since= */ false, /* restarts= */ false));
}

static void a_divergence_ends_when_the_archive_follows(void **state) {
    assert_false(reports_conflict(*state, /* archived_since= */ true, /* restarts= */ false));
}

static void the_end_of_a_divergence_survives_a_restart(void **state) {
    assert_false(reports_conflict(*state, /* archived_since= */ true, /* restarts= */ true));
}

/* The archiver reports the end of a foreign system group together with its rejection. */
static void the_end_of_a_foreign_archive_is_not_used(void **state) {
    struct cluster *c = *state;
    struct tc_buf offer = {0};
    Tercet__Pb__RecoverReply *reply;
    uint32_t lost[2];
    uint64_t group_id = 0;
    char rejection[] = ARCHIVE_FOREIGN_TEXT;
    Tercet__Pb__SegmentReply end = TERCET__PB__SEGMENT_REPLY__INIT;
    end.archived = 5000;
    end.problem = rejection;
    int keep = lose_quorum_after_snapshot(c, lost, /* has_archive= */ true);
    struct store *s = c->nodes[keep].store;
    for (int i = 0; i < 10; i++) {
        while (cluster_next_offer(s, &offer, &group_id) == TC_OK)
            store_archived(s, group_id, &end);
        cluster_run(c, 300);
    }
    assert_int_equal(send_recover(c, keep, NULL, 0, &reply), TC_OK);
    assert_int_equal(reply->archive, TERCET__PB__ARCHIVE_KNOWN__ARCHIVE_ASKED);
    assert_false(reply->archive_ahead);
    assert_string_equal(reply->waits, LOST_QUORUM_FOREIGN_TEXT);
    tercet__pb__recover_reply__free_unpacked(reply, NULL);
    tc_buf_deinit(&offer);
}

static void recovery_of_the_wrong_store_or_group_is_rejected(void **state) {
    struct cluster *c = *state;
    Tercet__Pb__RecoverRequest req = TERCET__PB__RECOVER_REQUEST__INIT;
    struct tc_buf out = {0};
    uint32_t lost = 2;
    req.group_id = GID;
    req.lost = &lost;
    req.n_lost = 1;
    req.store_uuid = (ProtobufCBinaryData){.len = STORE_UUID_BYTES, .data = c->nodes[1].uuid};
    assert_int_equal(store_recover(c->nodes[0].store, &req, &out), TC_ESTALE);
    req.group_id = 12345;
    assert_int_equal(store_recover(c->nodes[0].store, &req, &out), TC_ENOTFOUND);
    assert_int_equal(out.len, 0);
}

/* ---- importing a group from rows */

struct rows {
    int next;
    int end;
    struct tc_buf keys[10];
    struct tc_buf item;
};

static int compare_keys(const void *a, const void *b) {
    return tc_slice_cmp(tc_buf_slice(a), tc_buf_slice(b));
}

static tc_err next_row(void *user, struct tc_slice *ret_key, struct tc_slice *ret_value) {
    struct rows *r = user;
    if (r->next == r->end)
        return TC_EEND;
    *ret_key = tc_buf_slice(&r->keys[r->next++]);
    *ret_value = tc_buf_slice(&r->item);
    return TC_OK;
}

static void an_imported_group_serves_after_the_next_start(void **state) {
    struct cluster *c = *state;
    struct rows rows = {.end = 10};
    Tercet__Pb__Partition p = TERCET__PB__PARTITION__INIT;
    for (int i = 0; i < rows.end; i++)
        cluster_make_key(&rows.keys[i], i);
    qsort(rows.keys, (size_t)rows.end, sizeof rows.keys[0], compare_keys);
    cluster_make_item(&rows.item, 3, "archived");
    p.group_id = GID;
    p.table_id = 5;
    p.epoch = 4;
    const uint64_t ahead_ns = tc_clock_wall(&c->clock.clock).unix_ns + UINT64_C(3600000000000);
    struct store_import in = {.partition = &p,
                              .table = "things",
                              .at = {900, paxos_ballot(6, 3), 77},
                              .hlc_ns = ahead_ns,
                              .next = next_row,
                              .user = &rows};
    assert_int_equal(store_import(c->nodes[0].store, &in), TC_EEXISTS);
    assert_int_equal(store_import(c->nodes[SPARE].store, &in), TC_OK);
    assert_int_equal(store_import(c->nodes[SPARE].store, &in), TC_EEXISTS);
    for (int n = 0; n < NODES; n++)
        cluster_stop(c, n, true);
    cluster_stop(c, SPARE, true);
    cluster_start(c, SPARE);
    cluster_run(c, 2000);
    Tercet__Pb__NodeInfoReply *info = cluster_info(c, SPARE);
    assert_int_equal(info->n_replicas, 1);
    const Tercet__Pb__ReplicaInfo *r = info->replicas[0];
    assert_int_equal(r->role, TERCET__PB__REPLICA_ROLE__REPLICA_LEADER);
    assert_int_equal(r->item_count, 10);
    assert_true(store__find(c->nodes[SPARE].store, GID)->group.time.hlc_ns >= ahead_ns);
    assert_true(r->commit > 900 && r->partition->epoch > p.epoch && r->replica_id > 3);
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    for (int i = 0; i < rows.end; i++)
        tc_buf_deinit(&rows.keys[i]);
    tc_buf_deinit(&rows.item);
}

int lost_quorum_tests(void);
int lost_quorum_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_last_replica_recovers_on_request, setup, teardown),
        cmocka_unit_test_setup_teardown(a_snapshot_without_its_log_is_recovered, setup, teardown),
        cmocka_unit_test_setup_teardown(recovery_is_rejected_if_the_archive_would_have_a_gap, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(an_unreadable_entry_is_repaired_from_the_archive, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(an_unreadable_entry_that_is_not_archived_is_reported, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(the_end_of_a_foreign_archive_is_not_used, setup, teardown),
        cmocka_unit_test_setup_teardown(after_a_divergence_the_archive_may_hold_the_other_side,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(a_divergence_ends_when_the_archive_follows, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(the_end_of_a_divergence_survives_a_restart, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(recovery_of_the_wrong_store_or_group_is_rejected, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(an_imported_group_serves_after_the_next_start, setup,
                                        teardown),
    };
    return cmocka_run_group_tests_name("lost quorum", tests, NULL, NULL);
}
