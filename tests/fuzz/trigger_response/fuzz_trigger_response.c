/* Parses arbitrary bytes as each response that tercet-trigger reads, and as a definition. Whatever
 * the daemon builds from an accepted response must be valid JSON. */
#include "base/assert.h"
#include "core/json/json_view.h"
#include "stream/trigger/definition.h"
#include "stream/trigger/event.h"
#include "stream/trigger/lease.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_json(struct tc_buf *text) {
    TC_ASSERT(json_view_document(tc_buf_slice(text)).len == text->len);
    tc_buf_deinit(text);
}

static void fuzz_page(struct tc_slice input) {
    struct tc_arena arena = {0};
    struct trigger_page page;
    if (trigger_parse_page(input, &arena, &page) == TC_OK && page.count > 0) {
        const struct trigger_batch batch = {page.records, page.count};
        struct tc_buf out = {0};
        page.records[0].json = trigger_respell_identity(page.records[0].json, &arena);
        trigger_put_event(&out, batch, "arn");
        check_json(&out);
        trigger_put_kinesis(
            &out, batch,
            &(struct trigger_kinesis_format){"arn:aws:kinesis:r:1:stream/s", "t", true});
        check_json(&out);
        trigger_put_failure(&out, batch, &(struct trigger_failure){"t", "arn", "s", "c", 1, 1});
        check_json(&out);
    }
    page.gap_end = trigger_parse_gap_end(input);
    TC_ASSERT(strlen(page.gap_end.text) < sizeof page.gap_end.text);
    TC_ASSERT(!trigger_is_gap_end_unknown(input) || page.gap_end.text[0] == 0);
    TC_IGNORE(trigger_parse_iterator(input, page.next)); /* either result is fine */
    tc_arena_deinit(&arena);
}

static void fuzz_scan(struct tc_slice input) {
    struct tc_buf rows = {0}, out = {0};
    struct tc_slice after;
    size_t skipped = 0;
    if (trigger_parse_scan(input, &rows, &skipped, &after) == TC_OK && rows.len > 0) {
        const struct trigger_row *row = (const void *)rows.data;
        trigger_put_save(&out, &row->key, &row->lease, &row->lease);
        check_json(&out);
        trigger_put_scan(&out, after);
        check_json(&out);
    }
    tc_buf_deinit(&rows);
}

static void fuzz_definition(struct tc_slice input) {
    Tercet__Pb__TriggerRecord *d = tercet__pb__trigger_record__unpack(NULL, input.len, input.data);
    if (d == NULL)
        return;
    struct tc_buf problem = {0};
    const bool valid = trigger_definition_check(/* name= */ d->table, d, &problem);
    TC_ASSERT(valid == (problem.len == 0));
    tc_buf_deinit(&problem);
    tercet__pb__trigger_record__free_unpacked(d, NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const struct trigger_record records[] = {{.sequence = {"11"}}, {.sequence = {"12"}}};
    static struct trigger_listing listing;
    const struct trigger_batch batch = {records, 2};
    struct tc_slice input = tc_slice(data, size), code;
    bool stored[2];
    TC_ASSERT(trigger_webhook_acknowledged(input, batch) <= batch.count);
    TC_ASSERT(trigger_kinesis_acknowledged(input, batch, stored, &code) <= batch.count);
    if (trigger_parse_listing(input, &listing) == TC_OK)
        TC_ASSERT(listing.count <= TRIGGER_PAGE_SHARDS_MAX);
    fuzz_page(input);
    fuzz_scan(input);
    fuzz_definition(input);
    return 0;
}
