/* A graceful shutdown: the choice of a successor, and the last checkpoints. */
#include "cluster.h"

#include "engine/store/store_shutdown.h"

static struct cluster c;

static int start_cluster_with_lease(uint64_t lease_ms) {
    struct store_options o = store_options_default();
    o.lease_ms = lease_ms;
    o.segment_bytes = 4u << 20;
    o.wal_max_bytes = 64u << 20;
    o.archive_required = false;
    o.dead_ms = 0;
    cluster_init(&c, 1, &o);
    cluster_create_group(&c);
    cluster_put(&c, 0, "value");
    cluster_run(&c, 5000);
    return cluster_wait_leader(&c);
}

static int start_cluster(void) {
    return start_cluster_with_lease(store_options_default().lease_ms);
}

static uint64_t shut_down(int node) {
    struct store *s = c.nodes[node].store;
    const uint64_t began_ns = store_shutdown_begin(s);
    for (int ms = 0; !store_drain(s) || !store_shutdown_checkpoint(s, began_ns); ms++) {
        assert_true(ms < 5000);
        cluster_run(&c, 1);
    }
    return began_ns;
}

static void a_full_store_leads_only_if_no_other_responds(void **state) {
    (void)state;
    for (int i = 0; i < 4; i++) {
        const int leader = start_cluster(), full = (leader + 1 + i % 2) % NODES;
        const int other = NODES - leader - full;
        c.nodes[full].full = true;
        cluster_report_directory(&c, 100);
        c.nodes[other].cut = i >= 2;
        (void)shut_down(leader);
        assert_int_equal(cluster_wait_leader(&c), c.nodes[other].cut ? full : other);
        cluster_deinit(&c);
    }
}

static uint64_t applied_index(int node) {
    Tercet__Pb__NodeInfoReply *info = cluster_info(&c, node);
    const uint64_t index = info->replicas[0]->applied;
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    return index;
}

/* Each election logs one entry. No node exits, as if all were still writing checkpoints. */
static void nodes_that_stop_together_hold_few_elections(void **state) {
    (void)state;
    for (int count = 2; count <= NODES; count++) {
        const int leader = start_cluster();
        const uint64_t before = applied_index(leader);
        for (int ms = 0; ms < 5000; ms++) {
            for (int i = 0; i < count; i++)
                (void)store_drain(c.nodes[(leader + i) % NODES].store);
            cluster_run(&c, 1);
        }
        assert_in_range(applied_index(leader) - before, 1, 20);
        cluster_deinit(&c);
    }
}

static void drain(int node) {
    for (int ms = 0; !store_drain(c.nodes[node].store); ms++) {
        assert_true(ms < 1000);
        cluster_run(&c, 1);
    }
}

/* The time that a shutdown may take does not grow with the lease. */
static void a_leadership_that_returns_is_transferred_again_within_a_second(void **state) {
    (void)state;
    for (uint64_t lease_ms = 1000; lease_ms <= 9000; lease_ms *= 3) {
        const int stopping = start_cluster_with_lease(lease_ms), peer = (stopping + 1) % NODES;
        c.nodes[NODES - stopping - peer].cut = true;
        drain(stopping);
        assert_int_equal(cluster_wait_leader(&c), peer);
        drain(peer);
        assert_int_equal(cluster_wait_leader(&c), stopping);
        drain(stopping);
        assert_int_equal(cluster_wait_leader(&c), peer);
        cluster_deinit(&c);
    }
}

static void write_much(void) {
    static char value[20000];
    memset(value, 'x', sizeof value - 1);
    for (int i = 0; i < 30; i++)
        cluster_put(&c, i, value);
}

static void one_checkpoint_saves_the_replay(void **state) {
    (void)state;
    const int node = start_cluster();
    write_much();
    const uint64_t began_ns = shut_down(node);
    write_much();
    assert_true(store_shutdown_checkpoint(c.nodes[node].store, began_ns));
    cluster_stop(&c, node, /* power_loss= */ true);
    cluster_start(&c, node);
    Tercet__Pb__NodeInfoReply *info = cluster_info(&c, node);
    assert_in_range(info->replicas[0]->checkpoint, 30, 59);
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    cluster_assert_equal(&c);
    cluster_deinit(&c);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_full_store_leads_only_if_no_other_responds),
        cmocka_unit_test(nodes_that_stop_together_hold_few_elections),
        cmocka_unit_test(a_leadership_that_returns_is_transferred_again_within_a_second),
        cmocka_unit_test(one_checkpoint_saves_the_replay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
