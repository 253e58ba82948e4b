/* Responses to the tag and TTL operations. */
#include "router/api/api_write_private.h"

void api_write_tags_begin(struct tc_buf *out) {
    json_begin(out);
    json_add_array(out, "Tags");
}

void api_write_tag(struct tc_buf *out, struct tc_slice key, struct tc_slice value) {
    json_add_object(out, NULL);
    json_add_string(out, "Key", key);
    json_add_string(out, "Value", value);
    json_close(out, "}");
}

void api_write_tags_end(struct tc_buf *out) {
    json_close(out, "]}");
}

void api_write_ttl(struct tc_buf *out, bool enabled, struct tc_slice attribute) {
    json_begin(out);
    json_add_object(out, "TimeToLiveSpecification");
    json_add_bool(out, "Enabled", enabled);
    json_add_string(out, "AttributeName", attribute);
    json_close(out, "}}");
}
