/* A table counts as deleted only if every record belongs to another table. */
#include "test_route.h"

#include "cluster/route/route_private.h"
#include "proto/bytes.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void append_record(struct tc_buf *page, struct tc_slice data) {
    const struct system_record r = {TC_SLICE_LIT(SYSTEM_KIND_TABLE), TC_SLICE_LIT("t"), 1, data};
    struct tc_buf item = {0};
    system_item(&item, &r);
    tc_buf_append_varint(page, item.len);
    tc_buf_append_slice(page, tc_buf_slice(&item));
    tc_buf_deinit(&item);
}

static void append_table(struct tc_buf *page, uint64_t table_id) {
    Tercet__Pb__TableDescriptor d = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    Tercet__Pb__KeyAttribute key = TERCET__PB__KEY_ATTRIBUTE__INIT, *keys[] = {&key};
    char name[] = "t", type[] = "S";
    struct tc_buf packed = {0};
    d.name = name;
    key.name = proto_bytes(TC_SLICE_LIT("k"));
    key.type = type;
    d.table_id = table_id;
    d.keys = keys;
    d.n_keys = 1;
    d.status = TERCET__PB__TABLE_STATUS__TABLE_DELETING;
    proto_append(&packed, &d.base);
    append_record(page, tc_buf_slice(&packed));
    tc_buf_deinit(&packed);
}

void only_readable_records_confirm_a_deletion(void **state) {
    struct tc_buf page = {0};
    (void)state;
    assert_true(route__records_lack_table(TC_SLICE_EMPTY, 9));
    append_table(&page, 7);
    append_table(&page, 8);
    assert_false(route__records_lack_table(tc_buf_slice(&page), 7));
    assert_false(route__records_lack_table(tc_buf_slice(&page), 8));
    assert_true(route__records_lack_table(tc_buf_slice(&page), 9));
    assert_false(route__records_lack_table(tc_slice(page.data, page.len - 1), 9));
    append_record(&page, TC_SLICE_LIT("damaged"));
    assert_false(route__records_lack_table(tc_buf_slice(&page), 9));
    tc_buf_deinit(&page);
}
