/* The directory of nodes, which autoadmin sends and each store persists. */
#include "cluster.h"

#include "core/cluster/format_levels.h"
#include "engine/store/runtime/file.h"
#include "engine/system/system.h"
#include "env/fs.h"
#include "proto/bytes.h"

static struct cluster cluster;

static int setup(void **state) {
    struct store_options o = store_options_default();
    o.segment_bytes = 4u << 20;
    o.wal_max_bytes = 64u << 20;
    o.archive_required = false;
    cluster_init(&cluster, 12, &o);
    *state = &cluster;
    return 0;
}

static int teardown(void **state) {
    cluster_deinit(*state);
    return 0;
}

static void the_newest_directory_is_kept(void **state) {
    struct cluster *c = *state;
    Tercet__Pb__Directory d = TERCET__PB__DIRECTORY__INIT;
    Tercet__Pb__DirectoryNode node = TERCET__PB__DIRECTORY_NODE__INIT, *nodes[1] = {&node};
    uint8_t uuid[4] = {0};
    cluster_report_directory(c, 5);
    d.version = 4;
    assert_int_equal(store_set_directory(c->nodes[0].store, &d), TC_ESTALE);
    d.version = 5;
    assert_int_equal(store_set_directory(c->nodes[0].store, &d), TC_OK);
    d.version = 6;
    d.nodes = nodes;
    d.n_nodes = 1;
    node.store_uuid = (ProtobufCBinaryData){.len = sizeof uuid, .data = uuid};
    assert_int_equal(store_set_directory(c->nodes[0].store, &d), TC_EINVAL);
    cluster_stop(c, 0, /* power_loss= */ true);
    cluster_start(c, 0);
    d.version = 4;
    d.n_nodes = 0;
    assert_int_equal(store_set_directory(c->nodes[0].store, &d), TC_ESTALE);
}

/* After `tercet upgrade finalize`, the store may contain formats that an older version cannot
 * read. */
static void a_newer_format_level_prevents_opening(void **state) {
    struct cluster *c = *state;
    struct node *n = &c->nodes[0];
    struct store_options o = c->options;
    struct tc_buf file = {0}, diag = {0};
    struct store *store = NULL;
    Tercet__Pb__Directory d = TERCET__PB__DIRECTORY__INIT;
    d.version = 5;
    d.format_level = FORMAT_LEVEL_NEWEST + 1;
    assert_int_equal(store_set_directory(n->store, &d), TC_EUNSUPPORTED);
    cluster_stop(c, 0, /* power_loss= */ false);
    tc_buf_append_u8(&file, 1);
    proto_append(&file, &d.base);
    assert_int_equal(store__file_save(n->env.fs, "d", "directory", tc_buf_slice(&file)), TC_OK);
    o.node = "storage-0";
    o.zone = "a";
    o.addr = "node:0";
    assert_int_equal(store_open(&n->env, "d", &o, &diag, &store), TC_EUNSUPPORTED);
    tc_buf_append_u8(&diag, 0);
    assert_non_null(strstr((const char *)diag.data, "start a newer version"));
    d.format_level = FORMAT_LEVEL_NEWEST;
    file.len = 1;
    proto_append(&file, &d.base);
    assert_int_equal(store__file_save(n->env.fs, "d", "directory", tc_buf_slice(&file)), TC_OK);
    cluster_start(c, 0);
    tc_buf_deinit(&file);
    tc_buf_deinit(&diag);
}

static void a_damaged_directory_is_discarded(void **state) {
    struct cluster *c = *state;
    Tercet__Pb__Directory d = TERCET__PB__DIRECTORY__INIT;
    cluster_report_directory(c, 5);
    cluster_stop(c, 0, /* power_loss= */ false);
    assert_int_equal(sim_fs_flip(c->nodes[0].fs, "d/directory", 20, 3), TC_OK);
    cluster_start(c, 0);
    d.version = 1;
    assert_int_equal(store_set_directory(c->nodes[0].store, &d), TC_OK);
}

/* Autoadmin writes nothing, not even the directory, until it can follow the system group. */
static void a_system_group_without_writes_can_be_followed(void **state) {
    struct cluster *c = *state;
    Tercet__Pb__SystemChangesRequest since = TERCET__PB__SYSTEM_CHANGES_REQUEST__INIT;
    cluster_create_group_as(c, SYSTEM_GID);
    cluster_run(c, 5000);
    for (int read = 0; read < 2; read++) {
        struct tc_buf out = {0};
        for (int n = 0; store_system_changes(c->nodes[n].store, &since, &out) != TC_OK; n++)
            assert_true(n + 1 < NODES);
        Tercet__Pb__SystemChangesReply *reply =
            tercet__pb__system_changes_reply__unpack(NULL, out.len, out.data);
        assert_int_equal(reply->lost, read == 0);
        since.index = reply->index;
        since.chain = reply->chain;
        tercet__pb__system_changes_reply__free_unpacked(reply, NULL);
        tc_buf_deinit(&out);
    }
}

int directory_tests(void);

int directory_tests(void) {
#define T(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(the_newest_directory_is_kept),
        T(a_newer_format_level_prevents_opening),
        T(a_damaged_directory_is_discarded),
        T(a_system_group_without_writes_can_be_followed),
    };
    return cmocka_run_group_tests_name("directory", tests, NULL, NULL);
}
