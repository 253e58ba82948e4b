/* The response to UpdateTimeToLive. */
#include "router/api/api_write_private.h"

void api_write_ttl(struct tc_buf *out, bool enabled, struct tc_slice attribute) {
    json_begin(out);
    json_add_object(out, "TimeToLiveSpecification");
    json_add_bool(out, "Enabled", enabled);
    json_add_string(out, "AttributeName", attribute);
    json_close(out, "}}");
}
