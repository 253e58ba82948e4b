/* Three configuration files, separated by zero bytes, are merged. A merge without changes must keep
 * the operator's file byte for byte. The first text is also read as metrics and as lists. */
#include "base/assert.h"
#include "cli/common/config_text.h"
#include "cli/setup/balancer.h"
#include "cluster/status/listing.h"
#include "cluster/status/samples.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    struct tc_buf input = {0}, merged = {0}, conflicts = {0}, described = {0};
    tc_buf_append(&input, data, len);
    tc_buf_append(&input, "\0\0\0", 3);
    const char *base = (const char *)input.data, *next = base + strlen(base) + 1;
    const char *current = next + strlen(next) + 1;
    config_text_merge(base, base, current, &merged, &conflicts);
    TC_ASSERT(conflicts.len == 0);
    TC_ASSERT(strstr(current, CONFIG_SERVICES_COMMENT) != NULL ||
              tc_slice_eq(tc_buf_slice(&merged),
                          tc_slice_str(current + daemon_config_bom_bytes(current))));
    config_text_merge(base, next, current, &merged, &conflicts);
    config_text_merge(NULL, next, current, &merged, &conflicts);
    (void)samples_sum(base, "m", "a=", "");
    const char *rest = base;
    for (struct sample sample; samples_next(&rest, "m", &sample);)
        samples_describe(sample, "{a} {b} #", &described);
    rest = base;
    for (struct listing_entry entry; listing_next(&rest, &entry);)
        TC_ASSERT(entry.is_valid == (entry.address[0] != 0));
    struct balancer balancer = {0};
    (void)balancer_parse(base, &balancer); /* a failure leaves it empty */
    for (size_t i = 0; i < balancer.count; i++)
        TC_ASSERT(balancer.addresses[i].host[0] && !strpbrk(balancer.addresses[i].host, ", \n"));
    tc_buf_deinit(&input);
    tc_buf_deinit(&merged);
    tc_buf_deinit(&conflicts);
    tc_buf_deinit(&described);
    return 0;
}
