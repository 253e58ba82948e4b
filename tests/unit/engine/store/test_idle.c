/* Idle replicas must be cheap: they need no repeated full reports, and they release memory. */
#include "cluster.h"
#include "engine/system/census.h"

#define PUT TERCET__PB__ITEM_OP__ITEM_PUT

static struct cluster *start_cluster(uint64_t seed) {
    static struct cluster c;
    struct store_options o = store_options_default();
    o.segment_bytes = 4u << 20;
    o.wal_max_bytes = 64u << 20;
    o.archive_required = false;
    o.checkpoint_ms = 500;
    cluster_init(&c, seed, &o);
    cluster_create_group(&c);
    cluster_wait_leader(&c);
    cluster_run(&c, 12000); /* no node counts as recently started */
    return &c;
}

/* Request node n's report with the digest `known`. Return its current digest, and set *ret_replicas
 * to the number of replicas listed. */
static uint64_t request_digest(struct cluster *c, int n, uint64_t known, size_t *ret_replicas) {
    struct tc_buf packed = {0};
    store_node_info(c->nodes[n].store, known, &packed);
    Tercet__Pb__NodeInfoReply *r =
        tercet__pb__node_info_reply__unpack(NULL, packed.len, packed.data);
    assert_non_null(r);
    assert_int_equal(r->unchanged, r->digest == known);
    uint64_t digest = r->digest;
    *ret_replicas = r->n_replicas;
    tercet__pb__node_info_reply__free_unpacked(r, NULL);
    tc_buf_deinit(&packed);
    return digest;
}

static void an_unchanged_report_omits_the_replicas(void **state) {
    (void)state;
    struct cluster *c = start_cluster(41);
    int leader = cluster_leader(c);
    size_t replicas = 0;
    uint64_t digest = request_digest(c, leader, 0, &replicas);
    assert_int_equal(replicas, 1);
    assert_int_equal(request_digest(c, leader, digest, &replicas), digest);
    assert_int_equal(replicas, 0);
    struct op put = {.op = PUT, .key = 1, .value = "one"};
    assert_int_equal(cluster_do(c, leader, &put), TC_OK);
    cluster_run(c, 5000); /* time and writes do not change the digest */
    assert_int_equal(request_digest(c, leader, digest, &replicas), digest);
    int other = (leader + 1) % NODES;
    uint64_t others = request_digest(c, other, 0, &replicas);
    cluster_stop(c, leader, /* power_loss= */ false);
    int next = cluster_wait_leader(c);
    assert_int_not_equal(next, leader);
    /* A new leader changes the digest. */
    assert_int_not_equal(request_digest(c, other, others, &replicas), others);
    assert_int_equal(replicas, 1);
    uint64_t silent = request_digest(c, next, 0, &replicas);
    cluster_run(c, 1500);
    /* A member that stays unreachable also changes the digest. */
    assert_int_not_equal(request_digest(c, next, silent, &replicas), silent);
    cluster_start(c, leader);
    cluster_deinit(c);
}

/* An idle B-tree drops its cached pages and reads them again on demand. */
static void an_idle_group_serves_after_dropping_its_cache(void **state) {
    (void)state;
    struct cluster *c = start_cluster(42);
    struct op put = {.op = PUT, .key = 1, .value = "one"};
    assert_int_equal(cluster_do(c, cluster_leader(c), &put), TC_OK);
    cluster_run(c, 200000); /* three intervals of idle cache release */
    assert_string_equal(cluster_get(c, 1), "one");
    struct op again = {.op = PUT, .key = 1, .value = "two"};
    assert_int_equal(cluster_do(c, cluster_leader(c), &again), TC_OK);
    assert_string_equal(cluster_get(c, 1), "two");
    cluster_assert_equal(c);
    cluster_deinit(c);
}

static void the_replica_limit_is_enforced(void **state) {
    (void)state;
    static struct cluster c;
    struct store_options o = store_options_default();
    o.segment_bytes = 4u << 20;
    o.wal_max_bytes = 64u << 20;
    o.archive_required = false;
    o.replicas_max = 1;
    cluster_init(&c, 43, &o);
    cluster_create_group(&c);
    struct store *s = c.nodes[0].store;
    struct tc_buf packed = {0};
    assert_int_equal(store_get_partition(s, GID, &packed), TC_OK);
    Tercet__Pb__CreateReplicaRequest req = TERCET__PB__CREATE_REPLICA_REQUEST__INIT;
    req.partition = tercet__pb__partition__unpack(NULL, packed.len, packed.data);
    req.partition->group_id = GID + 1;
    req.replica_id = 1;
    req.table_name = (char *)(uintptr_t)"t";
    assert_int_equal(store_create_replica(s, &req), TC_ELIMIT);
    tercet__pb__partition__free_unpacked(req.partition, NULL);
    tc_buf_deinit(&packed);
    cluster_deinit(&c);
}

static Tercet__Pb__NodeInfoReply *request_info(struct cluster *c, int n,
                                               const Tercet__Pb__NodeInfoRequest *req) {
    struct tc_buf packed = {0};
    store_node_info_request(c->nodes[n].store, req, &packed);
    Tercet__Pb__NodeInfoReply *r =
        tercet__pb__node_info_reply__unpack(NULL, packed.len, packed.data);
    assert_non_null(r);
    tc_buf_deinit(&packed);
    return r;
}

/* Advance `at`, and return the flags of the last change, or 0 if there is none. */
static unsigned poll_census(struct cluster *c, int n, Tercet__Pb__CensusPosition *at, bool whole) {
    Tercet__Pb__NodeInfoRequest req = TERCET__PB__NODE_INFO_REQUEST__INIT;
    req.since = at;
    Tercet__Pb__NodeInfoReply *r = request_info(c, n, &req);
    size_t words = r->census->n_entries;
    unsigned flags = words ? census_unpack(r->census->entries[words - 1]).flags : 0;
    assert_int_equal(r->n_replicas, 0);
    assert_int_equal(r->census->whole, whole);
    *at = *r->census->position;
    tercet__pb__node_info_reply__free_unpacked(r, NULL);
    return flags;
}

static void the_census_reports_only_changes(void **state) {
    (void)state;
    struct cluster *c = start_cluster(42);
    int leader = cluster_leader(c), other = (leader + 1) % NODES;
    Tercet__Pb__CensusPosition at = TERCET__PB__CENSUS_POSITION__INIT, other_at = at;
    assert_int_equal(poll_census(c, leader, &at, true), CENSUS_PRESENT | CENSUS_LEADER);
    assert_int_equal(poll_census(c, other, &other_at, true), CENSUS_PRESENT);
    cluster_put(c, 1, "one");
    cluster_run(c, 5000);
    assert_int_equal(poll_census(c, leader, &at, false), 0);
    cluster_stop(c, other, false);
    cluster_run(c, 5000);
    Tercet__Pb__CensusPosition lost = at; /* a caller whose response is lost asks again */
    assert_true(poll_census(c, leader, &lost, false) & CENSUS_DEGRADED);
    assert_true(poll_census(c, leader, &at, false) & CENSUS_DEGRADED);
    cluster_start(c, other);
    cluster_run(c, 5000);
    assert_int_equal(poll_census(c, leader, &at, false), CENSUS_PRESENT | CENSUS_LEADER);
    assert_int_equal(poll_census(c, other, &other_at, true), CENSUS_PRESENT);
    cluster_deinit(c);
}

static void a_report_can_be_limited_to_some_groups(void **state) {
    (void)state;
    struct cluster *c = start_cluster(43);
    uint64_t group_ids[] = {GID + 1, GID + 2};
    Tercet__Pb__NodeInfoRequest req = TERCET__PB__NODE_INFO_REQUEST__INIT;
    cluster_create_group_as(c, GID + 1);
    req.group_ids = group_ids;
    req.n_group_ids = 2;
    Tercet__Pb__NodeInfoReply *r = request_info(c, 0, &req);
    assert_int_equal(r->n_replicas, 1);
    assert_int_equal(r->replicas[0]->partition->group_id, GID + 1);
    tercet__pb__node_info_reply__free_unpacked(r, NULL);
    cluster_deinit(c);
}

int idle_tests(void);
int idle_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_unchanged_report_omits_the_replicas),
        cmocka_unit_test(an_idle_group_serves_after_dropping_its_cache),
        cmocka_unit_test(the_census_reports_only_changes),
        cmocka_unit_test(a_report_can_be_limited_to_some_groups),
        cmocka_unit_test(the_replica_limit_is_enforced),
    };
    return cmocka_run_group_tests_name("idle", tests, NULL, NULL);
}
