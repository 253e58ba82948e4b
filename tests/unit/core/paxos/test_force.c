/* Forced recovery (PAXOS_EV_FORCE), tested on a single replica. */
#include "replica.h"

#include "core/paxos/archive_end.h"

static struct paxos_event give_up(const uint32_t *lost, size_t count) {
    return (struct paxos_event){
        .type = PAXOS_EV_FORCE,
        .force = {.lost = lost, .lost_count = count, .driver = TC_SLICE_LIT("who is who")}};
}

/* The survivors elect a leader. Here this replica is the only one. */
static void test_sole_survivor_leads(void **state) {
    (void)state;
    struct replica r;
    const uint32_t lost[] = {2, 3};
    open_new(&r, 3);
    assert_int_equal(step(&r, give_up(lost, 2)), TC_OK);
    assert_int_equal(paxos_status(r.p).role, PAXOS_CANDIDATE);
    assert_int_equal(durable(&r, r.out.seq), TC_OK);
    assert_int_equal(paxos_status(r.p).role, PAXOS_LEADER);
    assert_int_equal(r.out.append_count, 2); /* LEAD and the configuration, in one unit */
    assert_int_equal(r.out.appends[1].type, PAXOS_CONF);
    struct quorum_config now;
    struct tc_slice driver;
    assert_int_equal(paxos_conf_decode(tc_blob_slice(r.out.appends[1].body), &now, &driver), TC_OK);
    assert_true(tc_slice_eq(driver, TC_SLICE_LIT("who is who")));
    assert_true(now.sets[0].count == 1 && now.sets[0].members[0].replica_id == 1);
    assert_int_equal(paxos_generation(now.version), 1);
    assert_int_equal(durable(&r, r.out.seq), TC_OK);
    assert_int_equal(paxos_status(r.p).commit, 2);
    assert_int_equal(applied(&r, 2), TC_OK);
    assert_true(paxos_status(r.p).serving);
    assert_int_equal(step(&r, give_up(lost, 2)), TC_EEXISTS); /* a retry */
    paxos_free(r.p);
}

/* The replica knows of no archived entry, as after a restart. */
static void test_an_archive_of_the_new_generation_is_evidence(void **state) {
    (void)state;
    struct replica r;
    const uint32_t lost[] = {2, 3};
    open_new(&r, 3);
    assert_false(paxos_may_have_left_archive(r.p));
    assert_int_equal(step(&r, give_up(lost, 2)), TC_OK);
    assert_int_equal(durable(&r, r.out.seq), TC_OK);
    paxos_set_archive_end(r.p, 50, paxos_ballot(9, 2));
    assert_true(paxos_may_have_left_archive(r.p));
    paxos_set_archive_end(r.p, 50, /* ballot= */ 0); /* from an older archiver */
    assert_true(paxos_may_have_left_archive(r.p));
    paxos_set_archive_end(r.p, 50, paxos_status(r.p).ballot);
    assert_false(paxos_may_have_left_archive(r.p));
    paxos_free(r.p);
}

/* Two of five survive. Each needs the other's promise to lead, and adopts the better log. */
static void test_all_survivors_must_promise(void **state) {
    (void)state;
    struct replica r;
    struct paxos_entry held[2];
    const uint32_t lost[] = {2, 3, 4};
    open_new(&r, 5);
    make_entries(held, 2, (struct paxos_mark){0}, paxos_ballot(1, 2));
    assert_int_equal(step(&r, give_up(lost, 3)), TC_OK);
    uint64_t ballot = paxos_status(r.p).ballot;
    assert_int_equal(durable(&r, r.out.seq), TC_OK);
    assert_int_equal(paxos_status(r.p).role, PAXOS_CANDIDATE);
    struct paxos_msg promise = {.type = PAXOS_PROMISE,
                                .from = 5,
                                .ballot = ballot,
                                .seen_ballot = ballot,
                                .last = {2, held[1].ballot, held[1].chain},
                                .entries = held,
                                .entry_count = 2,
                                .config = &r.config};
    assert_int_equal(receive(&r, promise), TC_OK);
    assert_int_equal(paxos_status(r.p).role, PAXOS_LEADER);
    assert_int_equal(paxos_status(r.p).lead_index, 3);
    assert_int_equal(paxos_config(r.p)->sets[0].count, 2);
    drop_entries(held, 2);
    paxos_free(r.p);
}

/* A split was in progress. The forced configuration is appended after the sealing entry. */
static void test_sealed_log_can_be_forced(void **state) {
    (void)state;
    struct replica r;
    struct paxos_entry held[2];
    const uint32_t lost[] = {2, 3};
    make_entries(held, 2, (struct paxos_mark){0}, paxos_ballot(1, 2));
    held[1].type = PAXOS_SPLIT;
    held[1].chain = paxos_chain(GID, held[0].chain, &held[1]);
    struct paxos_recovery rec = {.promised = paxos_ballot(1, 2), .entries = held, .entry_count = 2};
    assert_int_equal(open_replica(&r, 3, &rec), TC_OK);
    r.now += 1100 * MS;
    assert_int_equal(step(&r, give_up(lost, 2)), TC_OK);
    assert_int_equal(durable(&r, r.out.seq), TC_OK);
    assert_int_equal(durable(&r, r.out.seq), TC_OK);
    assert_true(paxos_status(r.p).commit == 4 && paxos_status(r.p).seal_index == 2);
    /* The children start with this one. */
    assert_int_equal(paxos_config_at(r.p, 2)->sets[0].count, 3);
    assert_int_equal(paxos_config(r.p)->sets[0].count, 1);
    drop_entries(held, 2);
    paxos_free(r.p);
}

static void test_refused(void **state) {
    (void)state;
    struct replica r;
    const uint32_t itself[] = {1, 2}, one[] = {3}, both[] = {2, 3};
    open_new(&r, 3);
    assert_int_equal(step(&r, give_up(both, 0)), TC_EINVAL);
    assert_int_equal(step(&r, give_up(itself, 2)), TC_EINVAL);
    assert_int_equal(step(&r, give_up(one, 1)), TC_EEXISTS); /* 1 and 2 are a quorum */
    assert_int_equal(receive(&r, accept_from(2, 1, (struct paxos_mark){0}, NULL, 0)), TC_OK);
    assert_int_equal(step(&r, give_up(both, 2)), TC_EBUSY); /* a leader is active */
    r.now += 1100 * MS;
    assert_int_equal(step(&r, give_up(both, 2)), TC_OK);
    paxos_free(r.p);
}

/* The archive is ahead of the last replica. Its entries are restored first and committed per
 * page. */
static void test_the_archive_comes_first(void **state) {
    (void)state;
    struct replica r;
    struct paxos_entry archived[3];
    const uint32_t lost[] = {2, 3};
    open_new(&r, 3);
    make_entries(archived, 3, (struct paxos_mark){0}, paxos_ballot(4, 2));
    struct paxos_event order = give_up(lost, 2);
    order.force.archived = (struct paxos_mark){.index = 3, .chain = archived[2].chain};
    assert_int_equal(step(&r, order), TC_EBUSY);
    assert_int_equal(r.out.restore_index, 3);
    struct paxos_event page = {.type = PAXOS_EV_RESTORED, .restored = {archived, 2}};
    assert_int_equal(step(&r, page), TC_OK);
    assert_int_equal(paxos_status(r.p).commit, 2);
    assert_int_equal(step(&r, order), TC_EBUSY);
    page.restored.entries = archived + 2;
    page.restored.count = 1;
    assert_int_equal(step(&r, page), TC_OK);
    assert_int_equal(paxos_status(r.p).commit, 3);
    order.force.archived.chain++;
    assert_int_equal(step(&r, order), TC_ECORRUPT); /* an archive of another timeline */
    order.force.archived.chain--;
    assert_int_equal(step(&r, order), TC_OK);
    drop_entries(archived, 3);
    paxos_free(r.p);
}

/* Open a replica whose snapshot covers `count` chosen entries and whose log is (2, held]. */
static void open_behind_snapshot(struct replica *r, const struct paxos_entry *chosen, size_t count,
                                 size_t held) {
    struct paxos_recovery rec = {.promised = paxos_ballot(1, 2),
                                 .base = {2, chosen[1].ballot, chosen[1].chain},
                                 .entries = chosen + 2,
                                 .entry_count = held - 2,
                                 .checkpoint_index = count,
                                 .checkpoint_chain = chosen[count - 1].chain,
                                 .archived = 2};
    assert_int_equal(open_replica(r, 3, &rec), TC_OK);
    assert_int_equal(tick(r, 1100), TC_OK);
}

/* The entries in a B-tree were chosen, so the log must reach them, if necessary from the archive,
 * before the replica can lead. */
static void test_the_log_behind_a_snapshot_is_lost(void **state) {
    (void)state;
    struct replica r;
    struct paxos_entry chosen[8];
    const uint32_t lost[] = {2, 3};
    make_entries(chosen, 8, (struct paxos_mark){0}, paxos_ballot(1, 2));
    open_behind_snapshot(&r, chosen, 8, 4);
    assert_true(paxos_status(r.p).tail_missing);
    struct paxos_event order = give_up(lost, 2);
    assert_int_equal(step(&r, order), TC_ENOTFOUND);
    order.force.archived = (struct paxos_mark){.index = 3, .chain = chosen[2].chain};
    assert_int_equal(step(&r, order), TC_ENOTFOUND);
    assert_int_equal(paxos_status(r.p).role, PAXOS_FOLLOWER);
    order.force.archived = (struct paxos_mark){.index = 8, .chain = chosen[7].chain};
    assert_int_equal(step(&r, order), TC_EBUSY);
    struct paxos_event rest = {.type = PAXOS_EV_RESTORED, .restored = {chosen + 2, 6}};
    assert_int_equal(step(&r, rest), TC_OK);
    assert_false(paxos_status(r.p).tail_missing);
    assert_int_equal(step(&r, order), TC_OK);
    assert_int_equal(durable(&r, r.out.seq), TC_OK);
    assert_int_equal(paxos_status(r.p).lead_index, 9);
    drop_entries(chosen, 8);
    paxos_free(r.p);
}

/* The log is long enough, but ends in entries that were never chosen. */
static void test_a_stray_log_behind_a_snapshot(void **state) {
    (void)state;
    struct replica r;
    struct paxos_entry stray[6];
    const uint32_t lost[] = {2, 3};
    make_entries(stray, 6, (struct paxos_mark){0}, paxos_ballot(1, 2));
    struct paxos_recovery rec = {.promised = paxos_ballot(1, 2),
                                 .entries = stray,
                                 .entry_count = 6,
                                 .checkpoint_index = 4,
                                 .checkpoint_chain = stray[3].chain + 1};
    assert_int_equal(open_replica(&r, 3, &rec), TC_OK);
    assert_int_equal(tick(&r, 1100), TC_OK);
    assert_int_equal(step(&r, give_up(lost, 2)), TC_ENOTFOUND);
    drop_entries(stray, 6);
    paxos_free(r.p);
}

/* Another survivor with a shorter log leads, so the entries only in this B-tree are discarded. */
static void test_diverged_tree_is_detected(void **state) {
    (void)state;
    struct replica r;
    struct paxos_entry chosen[8], next[5];
    make_entries(chosen, 8, (struct paxos_mark){0}, paxos_ballot(1, 2));
    open_behind_snapshot(&r, chosen, 8, 4);
    struct paxos_mark end = {4, chosen[3].ballot, chosen[3].chain};
    uint64_t round = (1ull << PAXOS_GENERATION_ROUND_BITS) + 1;
    make_entries(next, 5, end, paxos_ballot(round, 3));
    struct paxos_msg m = accept_from(3, round, end, next, 5);
    m.commit = 7;
    assert_int_equal(receive(&r, m), TC_OK);
    assert_false(paxos_status(r.p).tree_astray); /* not known yet */
    m.commit = 9;
    assert_int_equal(receive(&r, m), TC_OK);
    assert_true(paxos_status(r.p).tree_astray);
    assert_int_equal(paxos_trim_max(r.p), 2);
    struct paxos_event copy = {.type = PAXOS_EV_INSTALLED,
                               .installed = {.base = {2, chosen[1].ballot, chosen[1].chain},
                                             .config = &r.config,
                                             .checkpoint_index = 6,
                                             .checkpoint_chain = next[1].chain}};
    assert_int_equal(step(&r, copy), TC_OK);
    assert_false(paxos_status(r.p).tree_astray);
    drop_entries(chosen, 8);
    drop_entries(next, 5);
    paxos_free(r.p);
}

/* A snapshot from a lost member arrives after the forced recovery. */
static void test_snapshot_of_old_generation_is_rejected(void **state) {
    (void)state;
    struct replica r;
    const uint32_t lost[] = {2, 3};
    struct paxos_mark late = {9, paxos_ballot(5, 2), 77};
    open_new(&r, 3);
    assert_true(paxos_may_install(r.p, &late));
    assert_int_equal(step(&r, give_up(lost, 2)), TC_OK);
    assert_int_equal(durable(&r, r.out.seq), TC_OK);
    assert_int_equal(durable(&r, r.out.seq), TC_OK);
    assert_int_equal(paxos_status(r.p).commit, 2);
    assert_false(paxos_may_install(r.p, &late));
    late.index = 1;
    assert_false(paxos_may_install(r.p, &late));
    assert_true(paxos_may_install(
        r.p, &(struct paxos_mark){9, paxos_ballot(1ull << PAXOS_GENERATION_ROUND_BITS, 4), 77}));
    struct paxos_mark own = {.index = 1, .chain = paxos_entry_at(r.p, 1)->chain};
    assert_true(paxos_may_install(r.p, &own));
    paxos_free(r.p);
}

/* The parent of this child was recovered or restored before it was split. */
static void test_snapshot_of_a_childs_first_term_is_accepted(void **state) {
    (void)state;
    struct quorum_config config = group_of(3);
    config.version = 2ull << PAXOS_GENERATION_VERSION_BITS;
    const struct paxos_mark split = {5, paxos_ballot(2ull << PAXOS_GENERATION_ROUND_BITS, 2), 55};
    const struct paxos_mark at = {9, paxos_child_ballot(split.ballot), 77};
    const struct paxos_recovery rec = {.config = &config,
                                       .base = paxos_child_base(&split, GID),
                                       .archived = split.index,
                                       .promised = at.ballot,
                                       .log_only = true};
    const struct paxos_params params = {
        .group_id = GID, .replica_id = 1, .seed = 1, .now_ns = ORIGIN, .recovery = &rec};
    struct paxos *p = NULL;
    assert_int_equal(paxos_new(&params, &p), TC_OK);
    assert_true(paxos_may_install(p, &at));
    paxos_free(p);
}

/* A replica that sees a later generation than its configuration's has been abandoned. */
static void test_abandoned_replica_does_not_campaign(void **state) {
    (void)state;
    struct replica r;
    open_new(&r, 3);
    assert_int_equal(tick(&r, 3000), TC_OK);
    struct paxos_msg silent = {.type = PAXOS_PREVOTE_REPLY,
                               .from = 2,
                               .seen_ballot = paxos_ballot(1 << PAXOS_GENERATION_ROUND_BITS, 3),
                               .echo_ns = sent(&r, PAXOS_PREVOTE)->msg.echo_ns,
                               .config = &r.config};
    assert_int_equal(receive(&r, silent), TC_OK);
    assert_int_equal(paxos_status(r.p).role, PAXOS_FOLLOWER);
    paxos_free(r.p);
}

int run_force_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sole_survivor_leads),
        cmocka_unit_test(test_all_survivors_must_promise),
        cmocka_unit_test(test_sealed_log_can_be_forced),
        cmocka_unit_test(test_refused),
        cmocka_unit_test(test_an_archive_of_the_new_generation_is_evidence),
        cmocka_unit_test(test_the_archive_comes_first),
        cmocka_unit_test(test_the_log_behind_a_snapshot_is_lost),
        cmocka_unit_test(test_a_stray_log_behind_a_snapshot),
        cmocka_unit_test(test_diverged_tree_is_detected),
        cmocka_unit_test(test_snapshot_of_old_generation_is_rejected),
        cmocka_unit_test(test_snapshot_of_a_childs_first_term_is_accepted),
        cmocka_unit_test(test_abandoned_replica_does_not_campaign),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
