/* Tests that the list of storage nodes follows the address book. The RPC call is stubbed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "cluster/catalog/stores.h"
#include "engine/addrbook/exchange.h"
#include "proto/bytes.h"
#include "rpc/unary.h"

static Tercet__Pb__AddressBook book = TERCET__PB__ADDRESS_BOOK__INIT;

tc_err rpc_unary_wait(struct rpc *rpc, const char *target, const char *method,
                      struct tc_slice payload, uint32_t deadline_ms, struct tc_buf *ret_payload) {
    (void)rpc, (void)target, (void)method, (void)payload, (void)deadline_ms;
    proto_append(ret_payload, &book.base);
    return TC_OK;
}

static void a_new_disk_replaces_the_old_store_once_it_is_listed(void **state) {
    static struct catalog_stores stores;
    static char addr[] = "127.0.0.1:7000";
    static uint8_t ids[2][sizeof stores.at[0].id] = {{1}, {2}};
    static Tercet__Pb__StoreAddress entries[2], *list[] = {&entries[0], &entries[1]};
    static const char *const seeds[] = {addr};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        tercet__pb__store_address__init(&entries[i]);
        entries[i].store_uuid = (ProtobufCBinaryData){.len = sizeof ids[i], .data = ids[i]};
        entries[i].addr = addr;
        entries[i].since = i + 1;
        entries[i].spoke_s = 2;
        entries[i].listed = i == 0;
    }
    book.stores = list;
    book.n_stores = 2;
    catalog_stores_init(&stores, NULL, seeds, 1);
    (void)catalog_stores_find(&stores);
    assert_int_equal(stores.count, 1);
    assert_memory_equal(stores.at[0].id, ids[0], sizeof ids[0]);
    entries[0].listed = false;
    entries[1].listed = true;
    (void)catalog_stores_find(&stores);
    assert_int_equal(stores.count, 1);
    assert_memory_equal(stores.at[0].id, ids[1], sizeof ids[1]);
    catalog_stores_deinit(&stores);
}

static void no_store_of_a_large_cluster_is_left_out(void **state) {
    enum {
        COUNT = CLUSTER_STORES_MAX + 1
    };
    static Tercet__Pb__StoreAddress entries[COUNT], *list[COUNT];
    static char addrs[COUNT][16];
    static uint64_t ids[COUNT][2];
    const char *const seeds[] = {addrs[COUNT - 1]};
    struct catalog_stores stores;
    (void)state;
    for (size_t i = 0; i < COUNT; i++) {
        snprintf(addrs[i], sizeof addrs[i], "n:%zu", i);
        ids[i][0] = i + 1;
        tercet__pb__store_address__init(&entries[i]);
        entries[i].store_uuid = proto_bytes(tc_slice(ids[i], sizeof ids[i]));
        entries[i].addr = addrs[i];
        entries[i].listed = true;
        list[i] = &entries[i];
    }
    book.stores = list;
    book.n_stores = COUNT;
    catalog_stores_init(&stores, NULL, seeds, 1);
    assert_true(catalog_stores_find(&stores));
    assert_int_equal(stores.count, COUNT);
    assert_true(stores.at[0].seed && !stores.at[1].seed);
    /* Another node lists the stores in another order, and one of them has moved. */
    list[0] = &entries[7];
    list[7] = &entries[0];
    assert_false(catalog_stores_find(&stores));
    const char *before = stores.addrs[8];
    snprintf(addrs[7], sizeof addrs[7], "moved:7");
    assert_true(catalog_stores_find(&stores));
    assert_int_equal(stores.count, COUNT);
    assert_string_equal(stores.addrs[8], "moved:7");
    assert_string_equal(before, "n:7");
    catalog_stores_deinit(&stores);
}

static void the_store_heard_last_displaces_the_other(void **state) {
    static char addr[] = "127.0.0.1:7000";
    static uint8_t ids[2][ADDRBOOK_UUID_BYTES] = {{1}, {2}};
    static Tercet__Pb__StoreAddress entries[2], *list[] = {&entries[0], &entries[1]};
    static const char *const seeds[] = {addr};
    struct catalog_stores stores;
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        tercet__pb__store_address__init(&entries[i]);
        entries[i].store_uuid = (ProtobufCBinaryData){.len = sizeof ids[i], .data = ids[i]};
        entries[i].addr = addr;
        entries[i].listed = true;
    }
    book.stores = list;
    book.n_stores = 2;
    catalog_stores_init(&stores, NULL, seeds, 1);
    for (size_t turn = 0; turn < 4; turn++) {
        const size_t running = turn % 2, stopped = 1 - running;
        entries[running].spoke_s = 1;
        entries[stopped].spoke_s = turn < 2 ? 5 : 0;
        (void)catalog_stores_find(&stores);
        assert_true(stores.count == 1 && stores.displaced_count == 1);
        assert_memory_equal(stores.at[0].id, ids[running], sizeof ids[0]);
        assert_memory_equal(stores.at[1].id, ids[stopped], sizeof ids[0]);
    }
    entries[0].listed = false;
    assert_true(catalog_stores_find(&stores));
    assert_true(stores.count == 1 && stores.displaced_count == 0);
    catalog_stores_deinit(&stores);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_disk_replaces_the_old_store_once_it_is_listed),
        cmocka_unit_test(no_store_of_a_large_cluster_is_left_out),
        cmocka_unit_test(the_store_heard_last_displaces_the_other),
    };
    return cmocka_run_group_tests_name("catalog stores", tests, NULL, NULL);
}
