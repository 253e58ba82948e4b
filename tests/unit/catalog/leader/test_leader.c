/* Tests that the catalog finds the leader of the system group in the largest cluster. The streams
 * are stubbed, and each node responds at once as a store would. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "cluster/catalog/catalog.h"
#include "core/cluster/cluster_limits.h"
#include "proto/bytes.h"
#include "proto/storage.pb-c.h"
#include "rpc/message.h"

enum {
    REPLICAS = 3,
};

struct rpc_peer {
    size_t node;
};

static char names[CLUSTER_STORES_MAX][16];
static struct {
    size_t members[REPLICAS]; /* the first one leads */
    size_t down;
    uint64_t leader_epoch; /* the other members have epoch 0 */
    size_t open_count, request_count;
} world;

tc_err rpc_peer_open(struct rpc *rpc, const struct rpc_peer_config *config,
                     struct rpc_peer **ret_peer) {
    (void)rpc;
    *ret_peer = malloc(sizeof **ret_peer);
    assert_non_null(*ret_peer);
    (*ret_peer)->node = strtoul(strchr(config->target, ':') + 1, NULL, 10);
    world.open_count++;
    return TC_OK;
}

void rpc_peer_close(struct rpc_peer *peer) {
    world.open_count -= peer != NULL;
    free(peer);
}

const char *rpc_peer_target(const struct rpc_peer *peer) {
    return names[peer->node];
}

tc_err rpc_peer_request_message(struct rpc_peer *peer, uint32_t kind,
                                const ProtobufCMessage *message, uint32_t deadline_ms,
                                rpc_reply_fn done, void *user) {
    Tercet__Pb__RangeReply reply = TERCET__PB__RANGE_REPLY__INIT;
    Tercet__Pb__Partition moved = TERCET__PB__PARTITION__INIT;
    Tercet__Pb__Member members[REPLICAS], *list[REPLICAS];
    struct tc_buf packed = {0};
    tc_err err = TC_EMOVED;
    moved.epoch = peer->node == world.members[0] ? world.leader_epoch : 0;
    const bool epoch_matches = ((const Tercet__Pb__RangeRequest *)message)->epoch == moved.epoch;
    (void)kind, (void)deadline_ms;
    world.request_count++;
    if (peer->node == world.down)
        return TC_EUNAVAILABLE;
    moved.group_id = SYSTEM_GID;
    moved.leader_replica_id = 1;
    moved.members = list;
    for (uint32_t i = 0; i < REPLICAS; i++) {
        tercet__pb__member__init(&members[i]);
        members[i].replica_id = i + 1;
        members[i].addr = names[world.members[i]];
        list[moved.n_members++] = &members[i];
        if (peer->node == world.members[i]) {
            err = i == 0 && epoch_matches ? TC_OK : TC_ENOTLEADER;
            reply.moved = err == TC_OK ? NULL : &moved;
        }
    }
    proto_append(&packed, &reply.base);
    done(user, &(struct rpc_reply){err, .from_peer = true, .payload = tc_buf_slice(&packed)});
    tc_buf_deinit(&packed);
    return TC_OK;
}

/* Read from the group with these members, and return the number of requests. */
static size_t read_from(struct catalog *c, size_t leader, size_t second, size_t third) {
    struct tc_arena arena = {0};
    struct catalog_records records;
    world.members[0] = leader;
    world.members[1] = second;
    world.members[2] = third;
    world.request_count = 0;
    assert_int_equal(catalog_read(c, SYSTEM_KIND_TABLE, &arena, &records), TC_OK);
    assert_string_equal(c->addrs[c->leader_index], names[leader]);
    tc_arena_deinit(&arena);
    return world.request_count;
}

static void the_leader_is_found_among_all_stores(void **state) {
    static const char *addrs[CLUSTER_STORES_MAX];
    const size_t last = CLUSTER_STORES_MAX - 1;
    struct catalog c;
    (void)state;
    for (size_t i = 0; i < CLUSTER_STORES_MAX; i++) {
        snprintf(names[i], sizeof names[i], "n:%zu", i);
        addrs[i] = names[i];
    }
    world.down = SIZE_MAX;
    assert_int_equal(catalog_init(&c, NULL, addrs, CLUSTER_STORES_MAX), TC_OK);
    assert_int_equal(world.open_count, 0);
    (void)read_from(&c, last, last - 100, last - 200);
    assert_int_equal(read_from(&c, last, last - 100, last - 200), 1);
    world.down = last; /* another member takes over, and no search is needed */
    assert_in_range(read_from(&c, last - 200, last - 100, last), 2, 5);
    assert_int_equal(catalog_move(&c, addrs + 1, last), TC_OK);
    assert_int_equal(read_from(&c, last - 200, last - 100, last), 1);
    (void)read_from(&c, 2000, 1000, 3000); /* every member was replaced */
    assert_in_range(world.open_count, 1, 10);
    catalog_deinit(&c);
    assert_int_equal(world.open_count, 0);
}

/* With adjacent members, all but two starting points lead the search to the leader first. */
static void a_search_that_meets_the_leader_first_learns_the_members(void **state) {
    static const char *addrs[CLUSTER_STORES_MAX];
    struct catalog c;
    (void)state;
    for (size_t i = 0; i < CLUSTER_STORES_MAX; i++) {
        snprintf(names[i], sizeof names[i], "n:%zu", i);
        addrs[i] = names[i];
    }
    world.down = SIZE_MAX;
    assert_int_equal(catalog_init(&c, NULL, addrs, CLUSTER_STORES_MAX), TC_OK);
    (void)read_from(&c, 1000, 1001, 1002);
    world.down = 1000;
    assert_in_range(read_from(&c, 1002, 1001, 1000), 2, 5);
    catalog_deinit(&c);
}

/* A search that always started at the first store would never get past slow ones in time. */
static void new_catalogs_search_from_different_stores(void **state) {
    static const char *addrs[CLUSTER_STORES_MAX];
    const size_t last = CLUSTER_STORES_MAX - 1;
    size_t fewest = SIZE_MAX;
    (void)state;
    for (size_t i = 0; i < CLUSTER_STORES_MAX; i++) {
        snprintf(names[i], sizeof names[i], "n:%zu", i);
        addrs[i] = names[i];
    }
    world.down = SIZE_MAX;
    for (int i = 0; i < 64 && fewest > last / 2; i++) {
        struct catalog c;
        assert_int_equal(catalog_init(&c, NULL, addrs, CLUSTER_STORES_MAX), TC_OK);
        fewest = read_from(&c, last, last - 1, last - 2);
        catalog_deinit(&c);
    }
    assert_true(fewest <= last / 2);
}

/* The node after the leader is isolated, and has not heard of the change of membership. */
static void the_leader_is_asked_again_with_its_new_epoch(void **state) {
    const char *addrs[REPLICAS];
    struct catalog c;
    (void)state;
    for (size_t i = 0; i < REPLICAS; i++) {
        snprintf(names[i], sizeof names[i], "n:%zu", i);
        addrs[i] = names[i];
    }
    world.down = SIZE_MAX;
    world.leader_epoch = 2;
    assert_int_equal(catalog_init(&c, NULL, addrs, REPLICAS), TC_OK);
    assert_int_equal(read_from(&c, 0, 1, 2), 2);
    world.leader_epoch = 0;
    catalog_deinit(&c);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_leader_is_found_among_all_stores),
        cmocka_unit_test(a_search_that_meets_the_leader_first_learns_the_members),
        cmocka_unit_test(new_catalogs_search_from_different_stores),
        cmocka_unit_test(the_leader_is_asked_again_with_its_new_epoch),
    };
    return cmocka_run_group_tests_name("catalog leader", tests, NULL, NULL);
}
