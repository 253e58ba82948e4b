#include "telemetry/traffic/reason.h"

#include "base/assert.h"

#define NAMES_OF(limit)                                                                            \
    "TableRead" #limit "Exceeded", "TableWrite" #limit "Exceeded", "IndexRead" #limit "Exceeded",  \
        "IndexWrite" #limit "Exceeded"

unsigned traffic_reason(enum traffic_limit limit, bool is_index, bool is_write) {
    return (unsigned)limit * 4 + (unsigned)is_index * 2 + (unsigned)is_write;
}

const char *traffic_reason_name(unsigned reason) {
    static const char *const names[TRAFFIC_REASONS] = {
        NAMES_OF(KeyRangeThroughput),
        NAMES_OF(ProvisionedThroughput),
        NAMES_OF(AccountLimit),
        NAMES_OF(MaxOnDemandThroughput),
    };
    TC_ASSERT(reason < TRAFFIC_REASONS);
    return names[reason];
}
