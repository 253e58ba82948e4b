/* A complete store as an earlier version left it: identity, descriptor, directory, a log with
 * states and a configuration entry, and a B-tree with its stamp. It must open and serve
 * requests. */
#include "store_rig.h"

#include "core/cluster/format_levels.h"
#include "core/item/item.h"
#include "engine/btree/btree.h"
#include "engine/store/store_encryption.h"
#include "engine/system/origin.h"
#include "env/sim/sim.h"
#include "proto/bytes.h"
#include "proto/system.pb-c.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *const files[] = {"store", "replica-0000000000000007.desc",
                                    "replica-0000000000000007.tree", "wal/seg-0000"};

/* ---- copying files between the simulated disk and the source tree */

static void read_file(struct tc_fs *fs, const char *name, struct tc_buf *out) {
    char path[128];
    (void)snprintf(path, sizeof path, "d/%s", name);
    golden_read_file(fs, path, out);
}

static void copy_files(struct rig *r, void (*copy)(struct tc_fs *, const char *, const char *)) {
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        const char *slash = strchr(files[i], '/');
        char name[128], path[128];
        (void)snprintf(path, sizeof path, "d/%s", files[i]);
        (void)snprintf(name, sizeof name, "store/store-v1-%s.zst", slash ? slash + 1 : files[i]);
        copy(r->env.fs, path, name);
    }
}

static void save_golden(struct rig *r) {
    copy_files(r, golden_pack_file);
}

static void load_golden(struct rig *r) {
    OK(tc_fs_mkdir(r->env.fs, "d/wal"));
    copy_files(r, golden_unpack_file);
}

/* Half of the items are in the B-tree's checkpoint, and the rest only in the log. */
static void test_write_store(void **state) {
    (void)state;
    static struct rig r;
    if (!golden_writing())
        skip();
    rig_init(&r);
    rig_open(&r);
    rig_create_group(&r);
    rig_run(&r, 4000);
    for (int i = 0; i < ITEMS / 2; i++)
        rig_put_item(&r, i);
    rig_run(&r, 70000);
    for (int i = ITEMS / 2; i < ITEMS; i++)
        rig_put_item(&r, i);
    save_golden(&r);
    rig_deinit(&r);
}

static void test_read_store(void **state) {
    (void)state;
    static struct rig r;
    struct tc_buf json = {0};
    rig_init(&r);
    load_golden(&r);
    rig_open(&r);
    rig_run(&r, 5000);
    store_status_json(r.store, &json);
    tc_buf_append_u8(&json, 0);
    assert_non_null(strstr((const char *)json.data, "\"boot\":2,"));
    assert_non_null(strstr((const char *)json.data, "\"state\":\"ok\""));
    for (int i = 0; i < ITEMS; i++)
        rig_check_item(&r, i);
    rig_put_item(&r, ITEMS);
    rig_check_item(&r, ITEMS);
    tc_buf_deinit(&json);
    rig_deinit(&r);
}

static void test_encrypt_old_store(void **state) {
    (void)state;
    static struct rig r;
    rig_init(&r);
    load_golden(&r);
    rig_open(&r);
    Tercet__Pb__Directory d = TERCET__PB__DIRECTORY__INIT;
    Tercet__Pb__EncryptionTarget target = TERCET__PB__ENCRYPTION_TARGET__INIT;
    target.generation = 1;
    target.development = true;
    d.format_level = FORMAT_LEVEL_ENCRYPTION;
    d.encryption = &target;
    OK(store_set_directory(r.store, &d));
    rig_run(&r, 10000);
    assert_int_equal(store_encryption(r.store).oldest_generation, 1);
    store_close(r.store);
    rig_open(&r);
    rig_run(&r, 5000);
    for (int i = 0; i < ITEMS; i++)
        rig_check_item(&r, i);
    rig_deinit(&r);
}

static void test_read_btree(void **state) {
    (void)state;
    static struct rig r;
    struct btree *t = NULL;
    rig_init(&r);
    load_golden(&r);
    struct btree_opts o = {.group_id = GID, .cache_bytes = 1 << 20, .dirty_bytes_max = 1 << 20};
    OK(btree_open(r.env.fs, "d/replica-0000000000000007.tree", &o, &t));
    assert_int_equal(btree_stats(t).item_count, ITEMS / 2);
    assert_true(btree_durable_stamp(t).index >= ITEMS / 2);
    for (int i = 0; i < ITEMS / 2; i++) {
        struct tc_buf key = {0}, item = {0};
        struct tc_slice value;
        rig_make_key(&key, i);
        rig_make_item(&item, i);
        OK(btree_get(t, tc_buf_slice(&key), &value));
        assert_true(tc_slice_eq(value, tc_buf_slice(&item)));
        tc_buf_deinit(&key);
        tc_buf_deinit(&item);
    }
    btree_close(t);
    sim_fs_free(r.disk);
}

/* A new store with the same identity writes the same bytes. */
static void test_identity_and_descriptor_bit_for_bit(void **state) {
    (void)state;
    static struct rig r;
    struct tc_buf bytes = {0};
    rig_init(&r);
    rig_open(&r);
    rig_create_group(&r);
    read_file(r.env.fs, "store", &bytes);
    golden_same("store/store-identity-v1", tc_buf_slice(&bytes));
    tc_buf_clear(&bytes);
    read_file(r.env.fs, files[1], &bytes);
    golden_same("store/replica-descriptor-v1", tc_buf_slice(&bytes));
    tc_buf_deinit(&bytes);
    rig_deinit(&r);
}

static void test_directory(void **state) {
    (void)state;
    static struct rig r;
    struct tc_buf bytes = {0}, json = {0};
    char node[] = "storage-b", zone[] = "b", addr[] = "node:1";
    Tercet__Pb__DirectoryNode n = TERCET__PB__DIRECTORY_NODE__INIT, *list[1] = {&n};
    Tercet__Pb__Directory d = TERCET__PB__DIRECTORY__INIT;
    rig_init(&r);
    rig_open(&r);
    n.node = node;
    n.zone = zone;
    n.addr = addr;
    n.state = TERCET__PB__DIRECTORY_STATE__DIRECTORY_DRAINING;
    d.version = 1700000000123u;
    d.nodes = list;
    d.n_nodes = 1;
    OK(store_set_directory(r.store, &d));
    read_file(r.env.fs, "directory", &bytes);
    golden_same("store/directory-v1", tc_buf_slice(&bytes));
    tc_buf_clear(&bytes);
    golden_read("store/directory-v1", &bytes);
    store_close(r.store);
    struct tc_file *f = NULL;
    OK(tc_fs_open(r.env.fs, "d/directory", TC_FS_CREATE, &f));
    OK(tc_file_write_at(f, 0, bytes.data, bytes.len));
    tc_file_close(f);
    rig_open(&r);
    store_status_json(r.store, &json);
    tc_buf_append_u8(&json, 0);
    assert_non_null(strstr((const char *)json.data, "\"directory_version\":1700000000123"));
    tc_buf_deinit(&bytes);
    tc_buf_deinit(&json);
    rig_deinit(&r);
}

/* The file holds the store's own address, and that of a store which a directory listed. */
static void test_addresses(void **state) {
    (void)state;
    static struct rig r;
    struct tc_buf bytes = {0}, told = {0};
    char node[] = "storage-b", zone[] = "b", addr[] = "node:1";
    uint8_t uuid[STORE_UUID_BYTES] = {7};
    Tercet__Pb__DirectoryNode n = TERCET__PB__DIRECTORY_NODE__INIT, *list[1] = {&n};
    Tercet__Pb__Directory d = TERCET__PB__DIRECTORY__INIT;
    Tercet__Pb__AddressBook nobody = TERCET__PB__ADDRESS_BOOK__INIT;
    rig_init(&r);
    rig_open(&r);
    n.node = node;
    n.zone = zone;
    n.addr = addr;
    n.store_uuid = proto_bytes(tc_slice(uuid, sizeof uuid));
    d.version = 1;
    d.nodes = list;
    d.n_nodes = 1;
    OK(store_set_directory(r.store, &d));
    rig_run(&r, 2);
    read_file(r.env.fs, "addresses", &bytes);
    golden_same("store/addresses-v1", tc_buf_slice(&bytes));
    tc_buf_clear(&bytes);
    golden_read("store/addresses-v1", &bytes);
    store_close(r.store);
    OK(tc_fs_unlink(r.env.fs, "d/directory"));
    struct tc_file *f = NULL;
    OK(tc_fs_open(r.env.fs, "d/addresses", TC_FS_CREATE, &f));
    OK(tc_file_write_at(f, 0, bytes.data, bytes.len));
    tc_file_close(f);
    rig_open(&r);
    store_addresses(r.store, &nobody, &told);
    Tercet__Pb__AddressBook *book = tercet__pb__address_book__unpack(NULL, told.len, told.data);
    assert_non_null(book);
    assert_int_equal(book->n_stores, 2);
    assert_string_equal(book->stores[0]->addr, "node:1");
    assert_string_equal(book->stores[1]->addr, "node:0");
    assert_int_equal(book->stores[1]->since, 1);
    tercet__pb__address_book__free_unpacked(book, NULL);
    tc_buf_deinit(&bytes);
    tc_buf_deinit(&told);
    rig_deinit(&r);
}

static void test_system_record(void **state) {
    (void)state;
    struct tc_buf item = {0}, file = {0}, key = {0};
    struct system_record record = {.kind = tc_slice_str(SYSTEM_KIND_NODE),
                                   .name = tc_slice_str("storage-a"),
                                   .version = 12,
                                   .data = tc_slice("\x08\x01", 2)};
    struct system_record again;
    system_item(&item, &record);
    golden_same("store/system-record-v1", tc_buf_slice(&item));
    golden_read("store/system-record-v1", &file);
    OK(item_check(tc_buf_slice(&file)));
    OK(system_decode(tc_buf_slice(&file), &again));
    assert_true(again.version == 12 && tc_slice_eq(again.name, record.name));
    system_key(&key, SYSTEM_KIND_NODE, record.name);
    golden_same("store/system-key-v1", tc_buf_slice(&key));
    tc_buf_deinit(&item);
    tc_buf_deinit(&file);
    tc_buf_deinit(&key);
}

static void test_cluster_origin(void **state) {
    (void)state;
    struct cluster_origin origin = {true, "111122223333"}, again;
    struct tc_buf packed = {0}, file = {0};
    cluster_origin_encode(&origin, &packed);
    golden_same("store/cluster-origin-v1", tc_buf_slice(&packed));
    golden_read("store/cluster-origin-v1", &file);
    OK(cluster_origin_decode(tc_buf_slice(&file), &again));
    assert_true(cluster_origin_eq(origin, again));
    tc_buf_deinit(&packed);
    tc_buf_deinit(&file);
}

static void test_reshape_order(void **state) {
    (void)state;
    uint64_t parents[] = {104}, children[] = {300, 301};
    struct tc_buf packed = {0}, file = {0};
    Tercet__Pb__ReshapeOrder order = TERCET__PB__RESHAPE_ORDER__INIT;
    order.parents = parents;
    order.n_parents = 1;
    order.children = children;
    order.n_children = 2;
    order.key = (ProtobufCBinaryData){.len = 8, .data = (uint8_t *)"\x80\0\0\0\0\0\0\0"};
    order.step = TERCET__PB__RESHAPE_STEP__RESHAPE_RETIRING;
    order.table_id = 100;
    order.asked_ms = 1700000000123;
    order.step_ms = 1700000000456;
    order.waits = (char *)(uintptr_t)"a storage node is silent";
    proto_append(&packed, &order.base);
    golden_same("entry/reshape-order-v1", tc_buf_slice(&packed));
    golden_read("entry/reshape-order-v1", &file);
    Tercet__Pb__ReshapeOrder *again = tercet__pb__reshape_order__unpack(NULL, file.len, file.data);
    assert_non_null(again);
    assert_true(again->step == order.step && again->table_id == 100 && again->key.len == 8);
    assert_true(again->n_parents == 1 && again->n_children == 2 && again->children[1] == 301);
    tercet__pb__reshape_order__free_unpacked(again, NULL);
    tc_buf_deinit(&packed);
    tc_buf_deinit(&file);
}

int store_formats(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_write_store),
        cmocka_unit_test(test_read_store),
        cmocka_unit_test(test_encrypt_old_store),
        cmocka_unit_test(test_read_btree),
        cmocka_unit_test(test_identity_and_descriptor_bit_for_bit),
        cmocka_unit_test(test_directory),
        cmocka_unit_test(test_addresses),
        cmocka_unit_test(test_system_record),
        cmocka_unit_test(test_cluster_origin),
        cmocka_unit_test(test_reshape_order),
    };
    return cmocka_run_group_tests_name("store", tests, NULL, NULL);
}
