/* The times and IP addresses that conditions compare. The parsers accept any bytes, and return
 * false if the text is invalid. */
#ifndef TC_CORE_POLICY_VALUE_H
#define TC_CORE_POLICY_VALUE_H

#include "base/slice.h"

/* Parse seconds since 1970, or YYYY-MM[-DD[Thh:mm[:ss[.fraction]][Z|+hh:mm|-hh:mm]]]. */
bool policy_time_parse(struct tc_slice text, int64_t *ret_ms);

struct policy_network {
    uint8_t bytes[16];
    uint8_t address_bits; /* 32 or 128 */
    uint8_t prefix_bits;
};

/* Parse an IPv4 or IPv6 address with an optional prefix length, such as "10.0.0.0/8". */
bool policy_network_parse(struct tc_slice text, struct policy_network *ret_network);
bool policy_network_contains(const struct policy_network *outer,
                             const struct policy_network *inner);

#endif
