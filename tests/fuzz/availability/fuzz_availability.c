/* Any availability counts that are accepted must produce totals that are accepted too. */
#include "base/assert.h"
#include "telemetry/availability/tally/tally.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    struct availability_tally t = {.day = 20000};
    struct tc_buf totals = {0};
    for (int i = 0; i < 2; i++)
        TC_IGNORE(availability_tally_merge(&t, tc_slice(data, len)));
    availability_tally_pack(&t, /* as_totals= */ true, &totals);
    Tercet__Pb__AvailabilityDay *day = availability_unpack(tc_buf_slice(&totals), t.day);
    TC_ASSERT(day != NULL);
    tercet__pb__availability_day__free_unpacked(day, NULL);
    availability_tally_deinit(&t);
    tc_buf_deinit(&totals);
    return 0;
}
