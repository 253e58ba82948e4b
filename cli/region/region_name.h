/* The name of a region must be a DNS label, because it is part of the region's certificate. */
#ifndef TC_CLI_REGION_REGION_NAME_H
#define TC_CLI_REGION_REGION_NAME_H

#include "base/slice.h"
#include "schema/members.h"

#define REGION_NAME_RULE "up to 32 lowercase letters, digits and inner hyphens, like eu-west-1"

static inline bool region_name_is_valid(struct tc_slice name) {
    for (size_t i = 0; i < name.len; i++) {
        uint8_t c = name.data[i];
        if ((c < 'a' || c > 'z') && (c < '0' || c > '9') &&
            (c != '-' || i == 0 || i + 1 == name.len))
            return false;
    }
    return name.len > 0 && name.len <= SCHEMA_REGION_BYTES_MAX;
}

#endif
