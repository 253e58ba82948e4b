/* Parses arbitrary text as a daemon's metrics and as a baseline. An accepted baseline must survive
 * printing and parsing, and must not be worse than itself. */
#include "base/assert.h"
#include "base/buf.h"
#include "cli/upgrade/upgrade.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct tc_buf text = {0};
    struct upgrade_figures figures = {0};
    struct upgrade_baseline first, second;
    char printed[UPGRADE_BASELINE_BYTES], why[UPGRADE_REASON_BYTES];
    tc_buf_append(&text, data, size);
    tc_buf_append_u8(&text, 0);
    upgrade_figures_add(&figures, (const char *)text.data);
    if (upgrade_baseline_parse((const char *)text.data, &first)) {
        upgrade_baseline_format(&first, printed);
        TC_ASSERT(upgrade_baseline_parse(printed, &second));
        TC_ASSERT(second.watch_s == first.watch_s && second.daemons == first.daemons);
        TC_ASSERT(!upgrade_worse(&second.figures, &second.figures, why));
    }
    tc_buf_deinit(&text);
    return 0;
}
