/* The decoders of a layered tree: the head, a span, an entry and a filter. What decodes must encode
 * to the same bytes. */
#include "base/crc32c.h"
#include "engine/btree/btree_private.h"
#include "engine/lsm/format.h"

/* The checksum is made to match, so that the fuzzer gets past it. */
static void try_head(struct tc_slice input, struct tc_buf *again) {
    struct tc_buf bytes = {0};
    struct lsm_head head;
    TC_IGNORE(lsm_head_decode(input, &head));
    tc_buf_append_u32(&bytes, tc_crc32c(0, input.data, input.len));
    tc_buf_append_slice(&bytes, input);
    if (lsm_head_decode(tc_buf_slice(&bytes), &head) == TC_OK) {
        lsm_head_encode(&head, again);
        TC_ASSERT(tc_slice_eq(tc_buf_slice(again), tc_buf_slice(&bytes)));
        TC_ASSERT(bytes.len <= LSM_HEAD_BYTES_MAX);
    }
    tc_buf_deinit(&bytes);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct tc_slice input = tc_slice(data, size);
    struct tc_buf again = {0};
    try_head(input, &again);

    struct lsm_span span;
    tc_buf_clear(&again);
    if (lsm_span_decode(input, &span) == TC_OK) {
        lsm_span_encode(&span, &again);
        TC_ASSERT(span.first <= span.last && tc_slice_eq(tc_buf_slice(&again), input));
    }

    const struct lsm_entry entry = lsm_entry_decode(input, /* in_run= */ true);
    tc_buf_clear(&again);
    lsm_entry_encode(&entry, &again);
    const struct lsm_entry back = lsm_entry_decode(tc_buf_slice(&again), /* in_run= */ true);
    TC_ASSERT(back.deleted == entry.deleted && back.shadows == entry.shadows &&
              tc_slice_eq(back.value, entry.value));

    const uint64_t hashes[] = {btree__filter_hash(input), UINT64_MAX};
    for (size_t i = 0; i < 2; i++)
        (void)btree__filter_test(input, hashes[i]);
    btree__filter_build(hashes, 2, &again);
    TC_ASSERT(btree__filter_test(tc_buf_slice(&again), hashes[0]));
    tc_buf_deinit(&again);
    return 0;
}
