#include "transfer/chain.h"

#include "base/hash.h"
#include "base/sort.h"
#include "transfer/format/json_members.h"

static uint64_t hash_text(struct tc_slice text) {
    return text.len > 0 ? tc_hash64(text, 0) : 0;
}

/* Hash a JSON value regardless of its layout, the order of its members, and null members. */
static uint64_t hash_json(struct json_reader *r) {
    struct tc_slice text = TC_SLICE_EMPTY;
    uint64_t sum = 0;
    if (json_object_begin(r) == TC_OK) {
        while (transfer_next_member(r, &text))
            if (json_null(r) != TC_OK)
                sum += tc_hash64(text, hash_json(r));
    } else if (json_array_begin(r) == TC_OK) {
        while (transfer_next_element(r))
            sum = tc_hash64(tc_slice(&sum, sizeof sum), hash_json(r));
    } else if (json_string(r, &text) == TC_OK || json_raw(r, &text) == TC_OK) {
        sum = hash_text(text);
    }
    return sum;
}

struct transfer_link transfer_link_of(const struct transfer_summary *s) {
    struct transfer_link link = {.incremental = s->incremental,
                                 .from_ms = s->from_ms,
                                 .to_ms = s->incremental ? s->to_ms : s->at_ms,
                                 .table_id = hash_text(s->table_id),
                                 .table_arn = hash_text(s->table_arn)};
    if (s->filter.len > 0) {
        struct tc_arena arena = {0};
        struct json_reader r = json_reader(s->filter, &arena, JSON_DEPTH_MAX);
        link.filter = hash_json(&r);
        tc_arena_deinit(&arena);
    }
    return link;
}

bool transfer_link_same_table(const struct transfer_link *a, const struct transfer_link *b) {
    if (a->table_id != 0 && b->table_id != 0)
        return a->table_id == b->table_id;
    return a->table_arn == b->table_arn || a->table_arn == 0 || b->table_arn == 0;
}

static tc_err reject_pair(const struct transfer_link *a, const struct transfer_link *b,
                          const char *problem, struct tc_buf *why) {
    tc_buf_printf(why, "%s and %s %s", a->label, b->label, problem);
    return TC_EINVAL;
}

static tc_err check_full_exports(const struct transfer_link *links, size_t count,
                                 struct tc_buf *why) {
    for (size_t i = 1; i < count; i++)
        for (size_t k = 0; k < i; k++)
            if (transfer_link_same_table(&links[k], &links[i]) &&
                links[k].filter == links[i].filter && links[k].to_ms != links[i].to_ms)
                return reject_pair(&links[k], &links[i],
                                   "are full exports of one table at different times, so deleted "
                                   "items would return; import only one",
                                   why);
    return TC_OK;
}

static tc_err check_successor(const struct transfer_link *a, const struct transfer_link *b,
                              struct tc_buf *why) {
    if (!transfer_link_same_table(a, b))
        return reject_pair(a, b, "are exports of different tables; import them separately", why);
    if (!b->incremental)
        return reject_pair(a, b, "are both full exports; import only one", why);
    if (a->filter != b->filter)
        return reject_pair(a, b, "have different filters or projections; export both with the same",
                           why);
    if (a->to_ms == 0 || b->from_ms == 0)
        return reject_pair(
            a, b, "cannot be ordered, because a manifest lacks valid times; copy the exports again",
            why);
    if (a->to_ms == b->from_ms)
        return TC_OK;
    tc_buf_printf(why, "%s ends at ", a->label);
    transfer_put_time(why, a->to_ms);
    tc_buf_printf(why, ", but %s starts at ", b->label);
    transfer_put_time(why, b->from_ms);
    tc_buf_append_str(why, a->to_ms < b->from_ms
                               ? "; add the incremental export for the gap"
                               : "; the overlap could bring back old or deleted items, so use an "
                                 "export that starts where the first ends");
    return TC_EINVAL;
}

static int by_period(const void *left, const void *right) {
    const struct transfer_link *a = left, *b = right;
    if (a->incremental != b->incremental)
        return a->incremental ? 1 : -1;
    if (a->from_ms != b->from_ms)
        return a->from_ms < b->from_ms ? -1 : 1;
    return (a->position > b->position) - (a->position < b->position);
}

tc_err transfer_chain_order(struct transfer_link *links, size_t count, struct tc_buf *why) {
    if (count < 2)
        return TC_OK;
    tc_sort(links, count, sizeof *links, by_period);
    if (!links[count - 1].incremental)
        return check_full_exports(links, count, why);
    for (size_t i = 1; i < count; i++)
        TC_TRY(check_successor(&links[i - 1], &links[i], why));
    return TC_OK;
}
