/* DynamoDB's throttling reasons, each of which combines a resource, an operation and a limit. Their
 * numbers are sent over the network. */
#ifndef TC_TELEMETRY_TRAFFIC_REASON_H
#define TC_TELEMETRY_TRAFFIC_REASON_H

enum traffic_limit {
    TRAFFIC_LIMIT_KEY_RANGE,
    TRAFFIC_LIMIT_PROVISIONED,
    TRAFFIC_LIMIT_ACCOUNT,
    TRAFFIC_LIMIT_ON_DEMAND,
};

enum {
    TRAFFIC_REASONS = 16,
};

/* Return a number below TRAFFIC_REASONS. */
unsigned traffic_reason(enum traffic_limit limit, bool is_index, bool is_write);
/* Return a name such as TableWriteKeyRangeThroughputExceeded. */
const char *traffic_reason_name(unsigned reason);

#endif
