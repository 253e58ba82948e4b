#include "core/global/sum.h"

#include "base/reader.h"

void global_sum_encode(struct global_sum sum, struct tc_buf *out) {
    tc_buf_append_u64(out, sum.lo);
    tc_buf_append_u64(out, sum.hi);
}

tc_err global_sum_decode(struct tc_slice bytes, struct global_sum *ret_sum) {
    struct tc_reader r = tc_reader(bytes);
    const uint64_t lo = tc_reader_u64(&r);
    const uint64_t hi = tc_reader_u64(&r);
    if (!tc_reader_at_end(&r))
        return TC_ECORRUPT;
    *ret_sum = (struct global_sum){lo, hi};
    return TC_OK;
}
