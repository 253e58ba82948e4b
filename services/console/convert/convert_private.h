/* The decoded request that all conversions share. */
#ifndef TC_CONSOLE_CONVERT_PRIVATE_H
#define TC_CONSOLE_CONVERT_PRIVATE_H

#include "convert.h"
#include "core/json/json_node.h"
#include "transfer/format/csv.h"

enum {
    CONVERT_MEGABYTES_MAX = 64, /* of a decompressed file, and of a result */
    CONVERT_KEYS_MAX = TRANSFER_ATTRIBUTES_MAX,
};

struct conversion {
    struct tc_arena arena; /* unbounded, so allocations do not fail */
    const struct json_node *request;
    struct transfer_attribute keys[CONVERT_KEYS_MAX];
    size_t key_count;
    struct tc_buf file; /* decompressed */
    struct tc_buf *out;
    struct tc_buf why; /* the message of a failure */
    struct convert_watch *watch;
    const char *why_stopped; /* replaces `why` */
};

/* Record the message, and return TC_EINVAL. */
TC_MUST_USE tc_err convert__fail(struct conversion *c, const char *why);
/* Fail if the watch stops the conversion, or has done so before. */
TC_MUST_USE tc_err convert__check_watch(struct conversion *c);
/* Fail if `bytes` exceeds CONVERT_MEGABYTES_MAX. */
TC_MUST_USE tc_err convert__check_size(struct conversion *c, size_t bytes);

TC_MUST_USE tc_err convert__import(struct conversion *c);
TC_MUST_USE tc_err convert__export(struct conversion *c);
TC_MUST_USE tc_err convert__plan(struct conversion *c);

#endif
