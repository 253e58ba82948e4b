/* Versions of the items in a global table, and the version row that stores one
 * (docs/internals/protocols/global.md).
 *
 *    key    8 zero bytes | 0x18 | the item's key
 *    value  u8 layout = 1 | u64 time_ns | u32 member
 *
 * A version row without an item is a tombstone. The functions are pure. */
#ifndef TC_CORE_GLOBAL_VERSION_H
#define TC_CORE_GLOBAL_VERSION_H

#include "base/buf.h"
#include "base/err.h"

enum {
    GLOBAL_STAMP_VERSION = 1,
    GLOBAL_HOLD_MS = 120000, /* a hold on the floor expires after this time */
};

/* Higher times from a peer are invalid, so that adding one never overflows. */
#define GLOBAL_TIME_NS_MAX (UINT64_C(1) << 63)

/* Zero means "at or below the floor", which is the version of a key without a version row. */
struct global_version {
    uint64_t time_ns;
    uint32_t member;
};

struct global_item {
    struct global_version version;
    struct tc_slice item; /* empty: absent */
};

/* Return true if `a` has the higher version, or the same version and the greater bytes. */
bool global_item_is_newer(struct global_item a, struct global_item b);

/* Append the key of the item's version row. */
void global_version_key(struct tc_slice item_key, struct tc_buf *out);
/* Return false if this is not the key of a version row. */
bool global_version_item_key(struct tc_slice key, struct tc_slice *ret_item_key);
void global_version_encode(struct global_version version, struct tc_buf *out);
/* An empty value is a missing row, and gives zero. Errors: TC_ECORRUPT */
TC_MUST_USE tc_err global_version_decode(struct tc_slice value, struct global_version *ret_version);

#endif
