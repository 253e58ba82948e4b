/* Common operations on byte strings, built on slice.h and buf.h. */
#ifndef TC_BASE_BYTES_H
#define TC_BASE_BYTES_H

#include "base/buf.h"

static inline bool tc_slice_has_byte(struct tc_slice s, int byte) {
    return s.len > 0 && memchr(s.data, byte, s.len) != NULL;
}

/* Return whether every byte is between `min` and `max`, inclusive. */
static inline bool tc_slice_has_only(struct tc_slice s, uint8_t min, uint8_t max) {
    for (size_t i = 0; i < s.len; i++)
        if (s.data[i] < min || s.data[i] > max)
            return false;
    return true;
}

/* If `s` begins with `prefix`, which is not empty, remove the prefix and return true. */
static inline bool tc_slice_skip(struct tc_slice *s, const char *prefix) {
    if (s->data == NULL || !tc_slice_has_prefix(*s, tc_slice_str(prefix)))
        return false;
    *s = tc_slice_from(*s, strlen(prefix));
    return true;
}

/* Replace the contents of `b` with `s`, which must not point into `b`. */
static inline void tc_buf_set(struct tc_buf *b, struct tc_slice s) {
    tc_buf_clear(b);
    tc_buf_append_slice(b, s);
}

/* Append the length as a varint and then the bytes, for tc_reader_lenbytes to read. */
static inline void tc_buf_append_lenbytes(struct tc_buf *b, struct tc_slice s) {
    tc_buf_append_varint(b, s.len);
    tc_buf_append_slice(b, s);
}

#endif
