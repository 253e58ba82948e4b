/* The input's first line is an event pattern, and the rest is a record. Wrapping a valid pattern in
 * "$or" must not change what it matches. */
#include "base/assert.h"
#include "base/buf.h"
#include "stream/trigger/filter.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct tc_slice record = tc_slice(data, size), pattern = tc_slice_cut(&record, '\n');
    if (trigger_filter_check(pattern) != NULL)
        return 0;
    const bool matches = trigger_filter_matches(pattern, record);
    struct tc_buf wrapped = {0};
    tc_buf_printf(&wrapped, "{\"$or\":[%.*s]}", TC_SLICE_ARGS(pattern));
    if (trigger_filter_check(tc_buf_slice(&wrapped)) == NULL)
        TC_ASSERT(trigger_filter_matches(tc_buf_slice(&wrapped), record) == matches);
    tc_buf_deinit(&wrapped);
    return 0;
}
