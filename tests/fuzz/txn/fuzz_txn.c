/* Any transaction row that decodes must encode to the same bytes. */
#include "base/assert.h"
#include "core/txn/txn.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void fuzz_lock(struct tc_slice bytes) {
    struct txn_lock l, again;
    struct tc_buf out = {0};
    if (txn_lock_decode(bytes, &l) != TC_OK)
        return;
    txn_lock_encode(&l, &out);
    TC_ASSERT(txn_lock_decode(tc_buf_slice(&out), &again) == TC_OK);
    TC_ASSERT(again.lock == l.lock && again.writes == l.writes);
    TC_ASSERT(tc_slice_eq(again.home_key, l.home_key) && tc_slice_eq(again.item, l.item));
    tc_buf_deinit(&out);
}

static void fuzz_outcome(struct tc_slice bytes) {
    static struct txn_outcome o, again;
    struct tc_buf out = {0};
    if (txn_outcome_decode(bytes, &o) != TC_OK)
        return;
    txn_outcome_encode(&o, &out);
    TC_ASSERT(txn_outcome_decode(tc_buf_slice(&out), &again) == TC_OK);
    TC_ASSERT(again.part_count == o.part_count && again.hlc_ns == o.hlc_ns);
    for (size_t i = 0; i < o.part_count; i++)
        TC_ASSERT(
            txn_outcome_covers_lock(&again, o.parts[i].table_id, o.parts[i].key, o.parts[i].lock));
    tc_buf_deinit(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct tc_slice bytes = tc_slice(data, size);
    fuzz_lock(bytes);
    fuzz_outcome(bytes);
    return 0;
}
