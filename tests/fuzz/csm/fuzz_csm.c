/* Any SDK datagram that is accepted must produce counts that a scrubber accepts too. Otherwise one
 * datagram would cost a canary an hour of statistics. */
#include "base/assert.h"
#include "canary/csm.h"
#include "telemetry/availability/tally/tally.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void check_call(const struct csm_call *call) {
    TC_ASSERT(strlen(call->client) <= CSM_CLIENT_BYTES_MAX);
    TC_ASSERT(call->operation[0] && csm_outcome_name(call->outcome)[0]);
    TC_ASSERT(call->latency_ms < UINT64_MAX / 1000000);
    struct availability_tally t = {0};
    struct tc_buf report = {0};
    availability_tally_add(&t, "canary", tc_slice_str(call->client), 0,
                           (struct availability_count){1, 0});
    availability_tally_pack(&t, /* as_totals= */ false, &report);
    const tc_err err = availability_tally_merge(&t, tc_buf_slice(&report));
    TC_ASSERT(err == TC_OK);
    availability_tally_deinit(&t);
    tc_buf_deinit(&report);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    struct csm_clients clients = {0};
    struct tc_arena scratch = {0};
    struct csm_call call;
    if (csm_decode(tc_slice(data, len), &clients, &scratch, &call) == TC_OK)
        check_call(&call);
    tc_arena_deinit(&scratch);
    return 0;
}
