/* Tests the view of the storage nodes with a cluster of a thousand stores. */
#include "cluster.h"

#include "engine/system/census.h"
#include "proto/bytes.h"
#include "proto/methods.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    NODES = 1000,
    GROUPS_PER_NODE = 3,
    GROUPS = NODES * GROUPS_PER_NODE,
    GROUPS_PER_TABLE = 10,
    COPIES = 3,
};

struct fleet {
    struct scrub_env env;
    char names[NODES][8];
    const char *addrs[NODES];
    size_t reachable; /* nodes with a lower number respond */
    uint64_t queries;
};

static uint64_t table_of(uint64_t group_id) {
    return GROUPS - (group_id - 1) / GROUPS_PER_TABLE; /* not in the order of the groups */
}

/* Group g has replicas on node (g - 1) % NODES and the two nodes after it. */
static void pack_node_info(size_t node, struct tc_buf *out) {
    Tercet__Pb__Partition partitions[GROUPS_PER_NODE * COPIES];
    Tercet__Pb__ReplicaInfo replicas[GROUPS_PER_NODE * COPIES], *list[GROUPS_PER_NODE * COPIES];
    Tercet__Pb__NodeInfoReply info = TERCET__PB__NODE_INFO_REPLY__INIT;
    for (size_t i = 0; i < GROUPS_PER_NODE * COPIES; i++) {
        tercet__pb__partition__init(&partitions[i]);
        tercet__pb__replica_info__init(&replicas[i]);
        partitions[i].group_id = 1 + (node + NODES - i % COPIES) % NODES + i / COPIES * NODES;
        partitions[i].table_id = table_of(partitions[i].group_id);
        replicas[i].partition = &partitions[i];
        list[info.n_replicas++] = &replicas[i];
    }
    info.replicas = list;
    proto_append(out, &info.base);
}

static tc_err ask(void *user, const char *addr, const char *method, struct tc_slice request,
                  uint32_t deadline_ms, struct tc_buf *ret_reply) {
    struct fleet *f = user;
    size_t node = strtoul(addr, NULL, 10);
    (void)request, (void)deadline_ms;
    assert_string_equal(method, RPC_STORAGE_NODE_INFO);
    f->queries++;
    if (node >= f->reachable)
        return TC_EUNAVAILABLE;
    pack_node_info(node, ret_reply);
    return TC_OK;
}

static uint64_t wall_ms(void *user) {
    (void)user;
    return 1;
}

static void query_fleet(struct fleet *f, size_t reachable, struct scrub_nodes *ret_nodes) {
    *f = (struct fleet){.env = {.ask = ask, .wall_ms = wall_ms, .user = f}, .reachable = reachable};
    for (size_t i = 0; i < NODES; i++) {
        snprintf(f->names[i], sizeof f->names[i], "%zu", i);
        f->addrs[i] = f->names[i];
    }
    scrub_nodes_query(&f->env, f->addrs, NODES, ret_nodes);
}

static void every_replica_is_found_by_group_and_table(void **state) {
    (void)state;
    struct fleet f;
    struct scrub_nodes nodes, some;
    query_fleet(&f, NODES, &nodes);
    for (uint64_t id = 1; id <= GROUPS; id++) {
        const struct scrub_replicas replicas = scrub_nodes_group(&nodes, id);
        assert_int_equal(replicas.count, COPIES);
        for (size_t i = 0; i < COPIES; i++)
            assert_true(((size_t)(replicas.at[i].node - nodes.node) + GROUPS + 1 - id) % NODES <
                        COPIES);
        assert_int_equal(scrub_nodes_next_group_id(&nodes, id), id < GROUPS ? id + 1 : 0);
        assert_int_equal(scrub_nodes_table(&nodes, table_of(id)).count, GROUPS_PER_TABLE * COPIES);
        assert_int_equal(scrub_nodes_next_of_table(&nodes, table_of(id), id),
                         id % GROUPS_PER_TABLE != 0 ? id + 1 : 0);
    }
    assert_int_equal(scrub_nodes_group(&nodes, GROUPS + 1).count, 0);
    assert_int_equal(scrub_nodes_table(&nodes, 1).count, 0);
    scrub_nodes_query_tables(&f.env, &nodes, table_of(1), table_of(501), &some);
    assert_int_equal(some.count, 2 * (GROUPS_PER_TABLE + COPIES - 1));
    assert_int_equal(scrub_nodes_table(&some, table_of(501)).count, GROUPS_PER_TABLE * COPIES);
    scrub_nodes_deinit(&some);
    scrub_nodes_deinit(&nodes);
}

/* The fleet's groups have no members, so none of them can log a scrub marker. */
static void an_outage_does_not_cause_a_query_for_every_group(void **state) {
    (void)state;
    struct fleet f;
    struct scrub_nodes nodes;
    struct tc_buf text = {0};
    query_fleet(&f, NODES / 10, &nodes);
    assert_int_equal(scrub_nodes_unreachable(&nodes, &text), NODES - NODES / 10);
    assert_true(text.len < 200);
    for (uint64_t id = 1; id <= GROUPS; id++) {
        Tercet__Pb__ScrubGroup *g = scrub_check_group_refreshing(&f.env, &nodes, id, SCRUB_QUICK);
        assert_int_equal(scrub_group_state(g), TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN);
        tercet__pb__scrub_group__free_unpacked(g, NULL);
    }
    assert_true(f.queries < 30 * NODES);
    tc_buf_deinit(&text);
    scrub_nodes_deinit(&nodes);
}

/* ---- a store whose full report does not fit in a message */

struct large_store {
    uint64_t first, last; /* its groups */
    unsigned calls, failing_call;
};

static void append_group(uint64_t group_id, struct tc_buf *out) {
    Tercet__Pb__Partition partition = TERCET__PB__PARTITION__INIT;
    Tercet__Pb__ReplicaInfo replica = TERCET__PB__REPLICA_INFO__INIT, *list = &replica;
    Tercet__Pb__NodeInfoReply info = TERCET__PB__NODE_INFO_REPLY__INIT;
    partition.group_id = group_id;
    replica.partition = &partition;
    info.replicas = &list;
    info.n_replicas = 1;
    proto_append(out, &info.base);
}

static void append_census(const struct large_store *s, struct tc_buf *out) {
    Tercet__Pb__Census census = TERCET__PB__CENSUS__INIT;
    Tercet__Pb__NodeInfoReply info = TERCET__PB__NODE_INFO_REPLY__INIT;
    struct tc_buf entries = {0};
    for (uint64_t id = s->first; id <= s->last; id++)
        census_append(&entries, id, 1, CENSUS_PRESENT);
    census_set_entries(&census, tc_buf_slice(&entries));
    census.whole = true;
    info.census = &census;
    proto_append(out, &info.base);
    tc_buf_deinit(&entries);
}

static tc_err ask_large(void *user, const char *addr, const char *method, struct tc_slice request,
                        uint32_t deadline_ms, struct tc_buf *ret_reply) {
    struct large_store *s = user;
    (void)addr, (void)method, (void)deadline_ms;
    if (request.len == 0)
        return TC_ELIMIT;
    if (++s->calls == s->failing_call)
        return TC_ETIMEOUT;
    if (s->calls == 2) { /* two children replace the last group */
        s->first -= 2;
        s->last--;
    }
    Tercet__Pb__NodeInfoRequest *req =
        tercet__pb__node_info_request__unpack(NULL, request.len, request.data);
    assert_true(req->n_group_ids < 100);
    if (req->since)
        append_census(s, ret_reply);
    for (size_t i = 0; i < req->n_group_ids; i++)
        if (req->group_ids[i] <= s->last)
            append_group(req->group_ids[i], ret_reply);
    tercet__pb__node_info_request__free_unpacked(req, NULL);
    return TC_OK;
}

static void a_large_report_is_fetched_completely_or_not_at_all(void **state) {
    (void)state;
    struct large_store s = {.first = 3, .last = 501};
    const struct scrub_env env = {.ask = ask_large, .user = &s};
    const char *addr = "large";
    struct scrub_nodes nodes;
    scrub_nodes_query(&env, &addr, 1, &nodes);
    assert_int_equal(scrub_nodes_unreachable(&nodes, NULL), 0);
    assert_int_equal(nodes.node[0].info->n_replicas, 500);
    for (size_t i = 0; i < 500; i++)
        assert_int_equal(nodes.node[0].info->replicas[i]->partition->group_id, i + 1);
    scrub_nodes_deinit(&nodes);
    for (unsigned call = s.calls; call > 0; call--) {
        s = (struct large_store){.first = 3, .last = 501, .failing_call = call};
        scrub_nodes_query(&env, &addr, 1, &nodes);
        assert_int_equal(scrub_nodes_unreachable(&nodes, NULL), 1);
        scrub_nodes_deinit(&nodes);
    }
}

/* Each letter is the zone of a node. A capital is an unreachable node, and '?' is one that the
 * directory does not list. '!' is a node of zone a at whose address another store responds. */
static bool show_all_groups(const char *zones) {
    enum {
        COUNT_MAX = 6
    };
    char addrs[COUNT_MAX][2] = {{0}}, names[COUNT_MAX][2] = {{0}};
    struct scrub_node all[COUNT_MAX];
    Tercet__Pb__NodeInfoReply infos[COUNT_MAX];
    Tercet__Pb__DirectoryNode listed[COUNT_MAX], *list[COUNT_MAX];
    Tercet__Pb__Directory directory = {.nodes = list};
    const struct scrub_nodes nodes = {.count = strlen(zones), .node = all};
    for (size_t i = 0; i < nodes.count; i++) {
        addrs[i][0] = (char)('0' + i);
        names[i][0] = (char)(zones[i] | ('a' - 'A'));
        infos[i] = (Tercet__Pb__NodeInfoReply){.zone = names[i]};
        listed[i] = (Tercet__Pb__DirectoryNode){.addr = addrs[i], .zone = names[i]};
        all[i] = (struct scrub_node){addrs[i], zones[i] >= 'a' ? &infos[i] : NULL};
        if (zones[i] == '!') {
            names[i][0] = 'a';
            listed[i].store_uuid = (ProtobufCBinaryData){1, (uint8_t *)addrs[i]};
            all[i].info = &infos[i];
        }
        if (zones[i] != '?')
            list[directory.n_nodes++] = &listed[i];
    }
    return scrub_nodes_show_all_groups(&nodes, &directory);
}

static void two_complete_zones_show_all_groups(void **state) {
    (void)state;
    assert_true(show_all_groups("abc"));
    assert_true(show_all_groups("abcC"));
    assert_true(show_all_groups("abCCCC"));
    assert_false(show_all_groups("aabBcC"));
    assert_false(show_all_groups("aacC"));
    assert_false(show_all_groups("abc?"));
    assert_true(show_all_groups("!bc"));
    assert_false(show_all_groups("!bBc"));
}

int nodes_tests(void);

int nodes_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(two_complete_zones_show_all_groups),
        cmocka_unit_test(every_replica_is_found_by_group_and_table),
        cmocka_unit_test(an_outage_does_not_cause_a_query_for_every_group),
        cmocka_unit_test(a_large_report_is_fetched_completely_or_not_at_all),
    };
    return cmocka_run_group_tests_name("nodes", tests, NULL, NULL);
}
