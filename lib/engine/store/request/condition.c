#include "engine/store/request/condition.h"

#include "base/hash.h"
#include "base/probe.h"
#include "core/expr/expr_slices.h"
#include "engine/store/request/park.h"
#include "engine/store/schedule/turns.h"

enum {
    PROGRAM_BYTES_PER_PASS = 16, /* this much of a program may need a pass over the item */
    RESTART_SLICES = 16,         /* for less work than this, a handler does not start again */
    STARTS_MAX = 3, /* if the item keeps changing, other writes wait for the next evaluation */
};

static uint64_t work_bytes(struct tc_slice program, struct tc_slice item) {
    return program.len / PROGRAM_BYTES_PER_PASS * item.len;
}

/* A call first replays the comparisons so far, which for a legacy filter can take many slices. */
static bool must_yield(void *store) {
    return store__request_should_yield(store);
}

tc_err store__condition_continue(struct store *s, struct tc_slice program, struct tc_slice item,
                                 struct tc_buf *progress) {
    const struct expr_slices slices = {progress, must_yield, s};
    const bool is_quick = work_bytes(program, item) <= s->options.slice_bytes;
    return expr_match_slice(program, item, is_quick ? NULL : &slices);
}

tc_err store__condition_check(struct store *s, const Tercet__Pb__ItemRequest *req,
                              struct tc_slice item) {
    const struct tc_slice program = proto_slice(req->condition);
    if (store__request_item_is_held(s, proto_slice(req->key)))
        return store__request_await_holder(s);
    if (work_bytes(program, item) <= RESTART_SLICES * s->options.slice_bytes ||
        s->options.readers == 0)
        return expr_match_slice(program, item, NULL);
    const struct tc_hash128 both[] = {tc_hash128(program, 0), tc_hash128(item, 0)};
    struct tc_buf *progress = store__request_memo(s, tc_slice(both, sizeof both));
    struct tc_buf *starts = store__request_memo(s, proto_slice(req->key));
    if (progress->len == 0)
        tc_buf_append_u8(starts, 0);
    if (starts->len > STARTS_MAX && !store__request_hold_items(s))
        return store__request_await_holder(s);
    const struct expr_slices slices = {progress, must_yield, s};
    const tc_err err = expr_match_slice(program, item, &slices);
    if (err == TC_EPENDING) {
        TC_PROBE("store: a condition pauses");
        store__request_yield(s);
    }
    return err;
}
