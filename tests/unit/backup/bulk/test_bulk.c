/* Tests the rules of bulk operations that depend on long times, large inputs or crashes. */
#include "engine/system/bulk.h"
#include "jobs/bulk/input.h"
#include "jobs/bulk/output.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define OK(expr) assert_int_equal(expr, TC_OK)

struct operation {
    Tercet__Pb__BulkRecord r;
    Tercet__Pb__BulkRequest request;
    Tercet__Pb__BulkLocation location;
    char table[2], token[2];
};

static void init_operation(struct operation *o, char table, char token, uint64_t now_ms) {
    *o = (struct operation){TERCET__PB__BULK_RECORD__INIT,
                            TERCET__PB__BULK_REQUEST__INIT,
                            TERCET__PB__BULK_LOCATION__INIT,
                            {table},
                            {token}};
    o->r.request = &o->request;
    o->r.started_ms = now_ms;
    o->r.table_uuid = o->request.table = o->table;
    o->request.client_token = o->token;
    o->request.input = o->request.output = &o->location;
}

struct history {
    struct operation at[10];
    size_t count;
    bool accelerated; /* the tier of the next request */
};

static enum bulk_verdict start(struct history *h, char table, char token, uint64_t now_ms) {
    struct operation *o = &h->at[h->count];
    init_operation(o, table, token, now_ms);
    o->request.accelerated = h->accelerated;
    struct bulk_admission a = bulk_admission_begin(&o->r);
    for (size_t i = h->count; i > 0 && bulk_admission_check(&a, &h->at[i - 1].r);)
        i--;
    assert_int_equal(o->r.number, h->count + 1);
    h->count += a.verdict == BULK_ADMITTED;
    return a.verdict;
}

static void tokens_and_records_expire(void **state) {
    struct history h = {0};
    (void)state;
    assert_int_equal(start(&h, 'a', 't', 0), BULK_ADMITTED);
    assert_false(bulk_has_expired(&h.at[0].r, BULK_RETENTION_MS));
    h.at[0].r.state = TERCET__PB__BULK_STATE__BULK_COMPLETED;
    h.at[0].r.updated_ms = 1; /* the retention counts from the end */
    assert_false(bulk_has_expired(&h.at[0].r, BULK_RETENTION_MS));
    assert_true(bulk_has_expired(&h.at[0].r, BULK_RETENTION_MS + 1));
    assert_int_equal(start(&h, 'b', 0, 1), BULK_ADMITTED);
    assert_int_equal(start(&h, 'a', 't', BULK_TOKEN_MS - 1), BULK_REPEATED);
    assert_int_equal(start(&h, 'b', 't', BULK_TOKEN_MS - 1), BULK_TOKEN_MISMATCH);
    assert_int_equal(start(&h, 'a', 't', BULK_TOKEN_MS), BULK_ADMITTED);
    assert_int_equal(h.at[2].r.first_relevant, 2);
}

static void old_operations_count_until_they_end(void **state) {
    struct history h = {0};
    uint64_t now_ms = 0;
    (void)state;
    for (const char *table = "abcde"; *table; table++, now_ms += BULK_RETENTION_MS)
        assert_int_equal(start(&h, *table, 0, now_ms), BULK_ADMITTED);
    h.at[0].r.state = TERCET__PB__BULK_STATE__BULK_CANCELLING;
    assert_int_equal(start(&h, 'f', 0, now_ms), BULK_TIER_FULL);
    assert_int_equal(start(&h, 'e', 0, now_ms), BULK_TABLE_IN_USE);
    h.accelerated = true;
    assert_int_equal(start(&h, 'f', 0, now_ms), BULK_ADMITTED);
    assert_int_equal(start(&h, 'a', 0, now_ms), BULK_TABLE_IN_USE);
}

static void check_input(size_t count, uint64_t bytes, bool accelerated, bool is_accepted) {
    static struct transfer_found_file files[50001];
    struct transfer_found found = {.files = files, .count = count, .bytes = count * bytes};
    const struct bulk_etags etags = {0};
    struct tc_buf why = {0};
    struct operation o;
    init_operation(&o, 'a', 0, 0);
    o.request.accelerated = accelerated;
    tc_buf_append(&found.names, "a", 2);
    for (size_t i = 0; i < count; i++)
        files[i].bytes = bytes;
    assert_int_equal(bulk_input_accept(&o.r, &found, &etags, &why) == NULL, is_accepted);
    files[0].bytes--;
    if (is_accepted)
        assert_string_equal(bulk_input_accept(&o.r, &found, &etags, &why), "InputChanged");
    tc_buf_deinit(&found.names);
    tc_buf_deinit(&why);
}

static void the_input_is_limited(void **state) {
    const uint64_t largest = UINT64_C(5) << 30;
    (void)state;
    check_input(50000, 1, false, true);
    check_input(50001, 1, true, false);
    check_input(1, largest + 1, true, false);
    check_input(20, largest, false, true);
    check_input(21, largest, false, false);
    check_input(204, largest, true, true);
    check_input(205, largest, true, false);
}

static void count_file(void *count, const char *name, uint64_t bytes) {
    (void)name, (void)bytes;
    ++*(size_t *)count;
}

static void files_after_the_checkpoint_are_removed(void **state) {
    struct operation o;
    struct bulk_output out = {.record = &o.r};
    const struct bulk_entry entry = {.object = "a", .message = TC_SLICE_LIT("\xff")};
    size_t count = 0;
    (void)state;
    init_operation(&o, 'a', 0, 0);
    o.r.run = 1;
    o.request.reports_errors = true;
    OK(transfer_place_dir("bucket", /* create= */ true, &out.place));
    for (int i = 0; i < 3; i++) {
        OK(bulk_output_add(&out, BULK_REPORT_ERRORS, &entry));
        OK(bulk_output_add(&out, BULK_REPORT_CONDITIONS, &entry));
        OK(bulk_output_flush(&out));
    }
    assert_int_equal(o.r.error_files, 3);
    o.r.error_files = 1;
    OK(bulk_output_roll_back(&out));
    OK(transfer_place_list(out.place, "", count_file, &count));
    assert_int_equal(count, 1);
    transfer_place_free(out.place);
    bulk_output_deinit(&out);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tokens_and_records_expire),
        cmocka_unit_test(old_operations_count_until_they_end),
        cmocka_unit_test(the_input_is_limited),
        cmocka_unit_test(files_after_the_checkpoint_are_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
