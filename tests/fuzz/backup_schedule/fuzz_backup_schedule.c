/* Text is rejected with a reason, or yields schedules of which exactly one governs each series. */
#include "base/assert.h"
#include "jobs/schedule/schedule.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct backup_schedules all;
    struct tc_buf problem = {0};
    Tercet__Pb__Tag tag = {.key = (char[]){"env"}, .value = (char[]){"prod"}}, *tags = &tag;
    const Tercet__Pb__TableDescriptor d = {.name = (char[]){"music"}, .tags = &tags, .n_tags = 1};
    const bool is_valid = backup_schedules_parse(tc_slice(data, size), &all, &problem);
    TC_ASSERT(is_valid == (problem.len == 0));
    for (size_t i = 0; is_valid && i < all.count; i++) {
        size_t governing = 0;
        for (size_t k = 0; k < all.count; k++)
            governing +=
                all.at[k].period_ms == all.at[i].period_ms && backup_schedule_governs(&all, k, &d);
        TC_ASSERT(governing == 1 || !backup_schedule_selects(&all.at[i], &d));
        TC_ASSERT(all.at[i].keep > 0 && all.at[i].period_ms >= 1000);
    }
    tc_buf_deinit(&problem);
    return 0;
}
