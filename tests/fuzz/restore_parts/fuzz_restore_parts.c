/* Decodes arbitrary bytes as the session and as a report of a parallel restore. Entries that decode
 * must survive a round trip. */
#include "base/assert.h"
#include "restore/recovery/restore_parts.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct tc_slice rest = tc_slice(data, size);
    const struct restore_session s = restore_session_decode(rest);
    TC_ASSERT(s.id == 0 || (s.part_count > 1 && s.part_count <= RESTORE_PARTS_MAX));
    for (struct restore_report_entry e, again; restore_report_next(&rest, &e) == TC_OK;) {
        struct tc_buf report = {0};
        restore_report_append(&e, &report);
        struct tc_slice encoded = tc_buf_slice(&report);
        const tc_err err = restore_report_next(&encoded, &again);
        TC_ASSERT(err == TC_OK && encoded.len == 0 && again.group_id == e.group_id);
        TC_ASSERT(memcmp(&again.done, &e.done, sizeof e.done) == 0);
        TC_ASSERT(tc_slice_eq(again.timeline, e.timeline));
        tc_buf_deinit(&report);
    }
    return 0;
}
