/* The loader's retries, against a model of one partition. Time passes only in its pauses. */
#include "base/alloc.h"
#include "jobs/runner/jobs_private.h"
#include "jobs/runner/loader.h"
#include "jobs/runner/stored.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

enum {
    ITEMS = 10000, /* per call of add_items; several times what can be in flight */
    SMALL_ITEMS = 10,
    IN_FLIGHT = 24,
};

static struct world {
    const char *leader;
    uint64_t ticket;
    int busy_pauses; /* the leader rejects everything until the loader has paused this often */
    bool wants_small_requests;
    int pauses, searches, rejected, small_accepted;
    size_t added;
    uint8_t writes[4 * ITEMS]; /* by item */
} world;

static struct loader *loader;
static uint64_t group = 7;

struct call {
    tc_err err;
};

static tc_err serve_fill(const char *addr, const Tercet__Pb__FillRequest *req) {
    if (addr != world.leader)
        return TC_ENOTLEADER;
    if (req->ticket != world.ticket)
        return TC_ESTALE;
    if (world.busy_pauses > 0 || (world.wants_small_requests && req->n_items > SMALL_ITEMS))
        return TC_EBUSY;
    world.small_accepted += req->n_items <= SMALL_ITEMS;
    for (size_t i = 0, number; i < req->n_items; i++) {
        memcpy(&number, req->items[i].data, sizeof number);
        world.writes[number]++;
    }
    return TC_OK;
}

tc_err __wrap_stop_token_call_begin(struct stop_token *b, struct rpc *rpc, const char *addr,
                                    const char *method, struct tc_slice request,
                                    uint32_t deadline_ms, struct call **ret_call) {
    (void)b, (void)rpc, (void)method, (void)deadline_ms;
    Tercet__Pb__FillRequest *req =
        tercet__pb__fill_request__unpack(NULL, request.len, request.data);
    *ret_call = tc_malloc(sizeof **ret_call);
    (*ret_call)->err = serve_fill(addr, req);
    tercet__pb__fill_request__free_unpacked(req, NULL);
    return TC_OK;
}

tc_err __wrap_stop_token_call_end(struct call *c, struct tc_buf *ret_reply) {
    (void)ret_reply;
    const tc_err err = c->err;
    free(c);
    world.rejected += err != TC_OK;
    assert_true(world.rejected < ITEMS); /* the loader must not spin */
    return err;
}

tc_err __wrap_jobs__fill_ticket(struct jobs *j, const char *addr, uint64_t group_id,
                                uint64_t *ret_ticket) {
    (void)j, (void)group_id;
    if (addr != world.leader)
        return TC_ENOTLEADER;
    *ret_ticket = ++world.ticket;
    return TC_OK;
}

void __wrap_scrub_nodes_query(const struct scrub_env *env, const char *const *addrs, size_t count,
                              struct scrub_nodes *ret_nodes) {
    (void)env, (void)addrs, (void)count;
    static Tercet__Pb__Partition partition = {.table_id = 1};
    static Tercet__Pb__ReplicaInfo replica = {.partition = &partition,
                                              .role = TERCET__PB__REPLICA_ROLE__REPLICA_LEADER};
    static Tercet__Pb__ReplicaInfo *replicas = &replica;
    static Tercet__Pb__NodeInfoReply info = {.n_replicas = 1, .replicas = &replicas};
    static struct scrub_node node = {.info = &info};
    partition.group_id = group;
    node.addr = world.leader;
    world.searches++;
    *ret_nodes = (struct scrub_nodes){.count = 1, .node = &node};
}

void __wrap_scrub_nodes_deinit(struct scrub_nodes *n) {
    (void)n;
}

void __wrap_jobs__find_stores(struct jobs *j) {
    (void)j;
}

bool __wrap_jobs__may_continue(struct jobs *j) {
    (void)j;
    return true;
}

tc_err __wrap_jobs__await_indexes(struct jobs *j, const Tercet__Pb__TableDescriptor *d) {
    (void)j, (void)d;
    return TC_OK;
}

void __wrap_jobs__await_followers(struct jobs *j, const Tercet__Pb__TableDescriptor *d) {
    (void)j, (void)d;
}

/* Count the items that were written exactly once. */
tc_err __wrap_stored_next(struct stored *s, const char *addr) {
    (void)addr;
    for (size_t i = 0; i < world.added; i++)
        s->sum->items += world.writes[i] == 1;
    s->done = true;
    return TC_OK;
}

static bool count_pause(void *user, uint32_t ms) {
    (void)user, (void)ms;
    world.pauses++;
    world.busy_pauses -= world.busy_pauses > 0;
    return true;
}

/* Reset the counters, and add sorted items. */
static void add_items(void) {
    world.pauses = world.searches = world.rejected = world.small_accepted = 0;
    for (int i = 0; i < ITEMS; i++, world.added++) {
        char key[24] = "";
        snprintf(key, sizeof key, "%016zu", world.added);
        const struct tc_slice item = tc_slice(&world.added, sizeof world.added);
        assert_int_equal(loader_add(loader, tc_slice(key, sizeof key), item), TC_OK);
    }
}

static int begin_load(void **state) {
    (void)state;
    static struct jobs jobs = {.env.pause = count_pause};
    static const Tercet__Pb__TableDescriptor table = {
        .table_id = 1, .n_group_ids = 1, .group_ids = &group};
    world = (struct world){.leader = "first"};
    assert_int_equal(loader_open(&jobs, &table, &loader), TC_OK);
    add_items();
    return 0;
}

static int verify_load(void **state) {
    (void)state;
    const struct transfer_checksum expected = {.items = world.added};
    assert_int_equal(loader_finish(loader, &expected), TC_OK);
    assert_int_equal(loader_count(loader), world.added);
    loader_free(loader);
    return 0;
}

static void all_batches_share_one_wait_for_a_new_leader(void **state) {
    (void)state;
    const char *const leaders[] = {"second", "third"};
    for (size_t i = 0; i < 2; i++) {
        world.leader = leaders[i];
        add_items();
        assert_int_equal(world.rejected, IN_FLIGHT);
        assert_int_equal(world.pauses, 1);
        assert_int_equal(world.searches, 1);
    }
}

static void batches_are_full_again_after_a_burst_of_rejections(void **state) {
    (void)state;
    for (int burst = 0; burst < 3; burst++) {
        world.busy_pauses = 5;
        add_items();
        assert_true(world.rejected >= IN_FLIGHT);
        assert_int_equal(world.small_accepted, 1);
    }
}

static void an_older_release_gets_small_requests_while_it_serves_clients(void **state) {
    (void)state;
    world.wants_small_requests = true;
    add_items();
    assert_true(world.rejected < world.small_accepted / 5);
    assert_int_equal(world.pauses, 0);
    world.wants_small_requests = false;
    add_items();
    assert_in_range(world.small_accepted, 0, 100);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_load, verify_load)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(all_batches_share_one_wait_for_a_new_leader),
        TEST(batches_are_full_again_after_a_burst_of_rejections),
        TEST(an_older_release_gets_small_requests_while_it_serves_clients),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
