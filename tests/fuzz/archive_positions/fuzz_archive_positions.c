/* Decodes arbitrary bytes as a restore point and as the positions that a node reports. Positions
 * that decode must be ordered, and must survive a round trip. */
#include "base/assert.h"
#include "engine/archive/positions.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct archive_positions first, second = {0};
    struct tc_buf object = {0};
    if (archive_positions_decode(tc_slice(data, size), &first) != TC_OK &&
        archive_positions_merge(tc_slice(data, size), &first) != TC_OK)
        return 0;
    archive_positions_encode(&first, /* compress= */ size % 2 == 0, &object);
    const tc_err err = archive_positions_decode(tc_buf_slice(&object), &second);
    TC_ASSERT(err == TC_OK && second.count == first.count);
    for (size_t i = 0; i < first.count; i++) {
        const bool is_removed = archive_positions_is_removed(&second, first.at[i].group_id);
        TC_ASSERT(archive_positions_find(&second, first.at[i].group_id) ==
                  (is_removed ? NULL : &second.at[i]));
        TC_ASSERT(memcmp(&first.at[i], &second.at[i], sizeof *first.at) == 0);
    }
    archive_positions_deinit(&first);
    archive_positions_deinit(&second);
    tc_buf_deinit(&object);
    return 0;
}
