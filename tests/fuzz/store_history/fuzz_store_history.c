/* Decodes arbitrary bytes as histories. A merged history must be valid and must never go backward.
 */
#include "base/assert.h"
#include "engine/store/rollback/history.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct tc_reader r = tc_reader(tc_slice(data, size));
    struct history known = {0}, next, again;
    struct tc_buf bytes = {0};
    while (store__history_decode(&r, &next)) {
        (void)store__history_merge(&known, &next);
        TC_ASSERT(known.era >= next.era && known.boot >= next.boot);
        tc_buf_clear(&bytes);
        store__history_encode(&known, &bytes);
        struct tc_reader encoded = tc_reader(tc_buf_slice(&bytes));
        TC_ASSERT(store__history_decode(&encoded, &again) && tc_reader_at_end(&encoded));
        TC_ASSERT(store__history_compare(&known, &again) == HISTORY_EQUAL);
    }
    tc_buf_deinit(&bytes);
    return 0;
}
