/* Shared by the files of core/json only. */
#ifndef TC_CORE_JSON_PRIVATE_H
#define TC_CORE_JSON_PRIVATE_H

#include "core/json/json.h"

/* Return true if any of eight bytes may be a quote, a backslash or a control character. Each term
 * of the expression sets the high bit of the matching bytes (Mycroft's zero-byte test). A borrow in
 * the subtraction, or a non-ASCII byte, may cause a false positive, which only sends the caller to
 * its slow path. There are no false negatives. */
static inline bool json__special8(const uint8_t *at) {
    uint64_t w;
    memcpy(&w, at, sizeof w);
    const uint64_t ones = 0x0101010101010101u;
    const uint64_t quote = (w ^ (ones * '"')) - ones;
    const uint64_t backslash = (w ^ (ones * '\\')) - ones;
    const uint64_t control = w - ones * 0x20;
    return ((quote | backslash | control) & ~w & (ones * 0x80)) != 0;
}

/* Put the reader into the failed state, and return its first error. */
tc_err json__fail(struct json_reader *r, tc_err err, const uint8_t *at);
/* The reader must be positioned at the opening quote. */
TC_MUST_USE tc_err json__string(struct json_reader *r, struct tc_slice *ret_text);
TC_MUST_USE tc_err json__string_skip(struct json_reader *r);
/* Like json_object_next, but discard the key. */
TC_MUST_USE tc_err json__object_next_skip(struct json_reader *r, bool *ret_more);

#endif
